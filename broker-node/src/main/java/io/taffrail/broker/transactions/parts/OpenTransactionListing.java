// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.parts;

import com.google.common.collect.Comparators;
import io.grpc.ServerServiceDefinition;
import io.taffrail.api.internal.v1.ListOpenSharesRequest;
import io.taffrail.api.internal.v1.ListOpenSharesResponse;
import io.taffrail.api.internal.v1.ShareServiceGrpc;
import io.taffrail.api.v1.ListTransactionsResponse;
import io.taffrail.api.v1.OpenTransaction;
import io.taffrail.api.v1.StagedPartition;
import io.taffrail.api.v1.Writer;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.broker.transport.stream.CombinedFutures;
import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.BrokerEntry;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Lists the open transactions of the whole cluster, by asking each broker about the partitions that
 * it leads. It also defines ShareService, through which brokers answer such questions and the
 * requests of {@link TransactionPartRouter}. Thread-safe.
 */
public final class OpenTransactionListing {
    private static final int MAX_LISTED = 1_000;
    private static final Duration AT_MOST = Duration.ofSeconds(3);
    private static final Comparator<OpenTransaction> OLDEST_FIRST =
            Comparator.comparingLong(OpenTransaction::getAgeMs).reversed();

    private final int brokerId;
    private final Supplier<List<PartitionLeader>> leaders;
    private final ClusterView cluster;
    private final RequestForwarder forwarding;
    private final Clock clock;

    /**
     * @param leaders returns the partitions of this broker that have open transactions
     */
    public OpenTransactionListing(
            int brokerId,
            Supplier<List<PartitionLeader>> leaders,
            ClusterView cluster,
            RequestForwarder forwarding,
            Clock clock) {
        this.brokerId = brokerId;
        this.leaders = leaders;
        this.cluster = cluster;
        this.forwarding = forwarding;
        this.clock = clock;
    }

    public ServerServiceDefinition service(TransactionPartRouter tasks) {
        return MethodDefinitions.service(
                ShareServiceGrpc.getServiceDescriptor(),
                List.of(
                        MethodDefinitions.unary(
                                ShareServiceGrpc.getAskLeaderMethod(), tasks::serve),
                        MethodDefinitions.unary(
                                ShareServiceGrpc.getListOpenSharesMethod(),
                                request ->
                                        CompletableFuture.completedFuture(
                                                ListOpenSharesResponse.newBuilder()
                                                        .setPart(here(request))
                                                        .build()))));
    }

    /**
     * Asks all brokers that are not fenced. The transactions have no groups.
     *
     * @param partitions empty for all
     */
    public CompletableFuture<ListTransactionsResponse> everywhere(
            List<StagedPartition> partitions) {
        ListOpenSharesRequest request =
                ListOpenSharesRequest.newBuilder().addAllPartitions(partitions).build();
        return CombinedFutures.list(
                        cluster.image().brokers().stream()
                                .filter(broker -> !broker.fenced())
                                .map(broker -> ask(broker, request))
                                .toList())
                .thenApply(OpenTransactionListing::merged);
    }

    private CompletableFuture<ListTransactionsResponse> ask(
            BrokerEntry broker, ListOpenSharesRequest request) {
        if (broker.brokerId() == brokerId) {
            return CompletableFuture.completedFuture(here(request));
        }
        ListTransactionsResponse silent =
                ListTransactionsResponse.newBuilder()
                        .addUnreachableBrokerIds(broker.brokerId())
                        .build();
        return broker.apiAddress()
                .map(address ->
                        forwarding
                                .askBroker(
                                        ShareServiceGrpc.getListOpenSharesMethod(),
                                        request,
                                        AT_MOST,
                                        address)
                                .thenApply(answer ->
                                        answer.map(ListOpenSharesResponse::getPart).orElse(silent)))
                .orElseGet(() -> CompletableFuture.completedFuture(silent));
    }

    private static ListTransactionsResponse merged(List<ListTransactionsResponse> answers) {
        ListTransactionsResponse.Builder all = ListTransactionsResponse.newBuilder();
        answers.forEach(all::mergeFrom);
        List<OpenTransaction> sorted =
                all.getTransactionsList().stream().sorted(OLDEST_FIRST).toList();
        return all.clearTransactions().addAllTransactions(sorted).build();
    }

    private ListTransactionsResponse here(ListOpenSharesRequest request) {
        Set<StagedPartition> wanted = Set.copyOf(request.getPartitionsList());
        long nowMs = clock.wallMs();
        List<OpenTransaction> oldest =
                leaders.get().stream()
                        .filter(leader ->
                                wanted.isEmpty() || wanted.contains(nameOf(leader.partition())))
                        .flatMap(leader ->
                                leader.shares().open().stream()
                                        .map(open -> describe(leader.partition(), open, nowMs)))
                        .collect(Comparators.least(MAX_LISTED + 1, OLDEST_FIRST));
        return ListTransactionsResponse.newBuilder()
                .addAllTransactions(oldest.subList(0, Math.min(oldest.size(), MAX_LISTED)))
                .setTruncated(oldest.size() > MAX_LISTED)
                .build();
    }

    private static OpenTransaction describe(
            TopicPartition partition, OpenTransactionPart open, long nowMs) {
        return OpenTransaction.newBuilder()
                .setWriter(Writer.newBuilder().setProducerId(open.writerId()))
                .setNumber(open.number())
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .setFirstOffset(open.firstOffset())
                .setRecordCount(open.records())
                .setAgeMs(Math.max(0, nowMs - open.appendTimeMs()))
                .build();
    }

    private static StagedPartition nameOf(TopicPartition partition) {
        return StagedPartition.newBuilder()
                .setTopic(partition.topic())
                .setPartition(partition.partition())
                .build();
    }
}
