// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.transactions;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.v1.DescribeWritersRequest;
import io.taffrail.api.v1.DescribeWritersResponse;
import io.taffrail.api.v1.ListTransactionsRequest;
import io.taffrail.api.v1.ListTransactionsResponse;
import io.taffrail.api.v1.OpenTransaction;
import io.taffrail.api.v1.PartitionLeader;
import io.taffrail.api.v1.StagedPartition;
import io.taffrail.api.v1.StagedState;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.api.v1.WriterDescription;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.cluster.GatewayPagination;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.convert.KafkaTransactionTranslator;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.PrincipalRights;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/**
 * Handles ListTransactions, DescribeTransactions and DescribeProducers. If a list might lack an
 * open transaction, the request fails instead, because Flink aborts only the transactions that it
 * is shown.
 */
public final class TransactionListHandlers {
    private static final String ONGOING = "Ongoing";
    private static final Set<String> STATES =
            Set.of(
                    "Empty",
                    ONGOING,
                    "PrepareCommit",
                    "PrepareAbort",
                    "CompleteCommit",
                    "CompleteAbort",
                    "Dead",
                    "PrepareEpochFence");

    private TransactionListHandlers() {}

    private static CompletableFuture<DescribeWritersResponse> writers(
            KafkaCall call, String transactionalId) {
        return call.caller()
                .callPatiently(
                        TransactionServiceGrpc.getDescribeWritersMethod(),
                        DescribeWritersRequest.newBuilder().setGroupId(transactionalId).build());
    }

    /** Returns all writers that are wanted, or those with some ids, a page at a time. */
    private static CompletableFuture<List<WriterDescription>> writers(
            KafkaCall call, Set<Long> kafkaIds, Predicate<WriterDescription> isWanted) {
        DescribeWritersRequest.Builder request = DescribeWritersRequest.newBuilder();
        kafkaIds.forEach(id -> request.addProducerIds(KafkaTransactionTranslator.fromKafka(id)));
        GatewayCaller caller = call.caller();
        return GatewayPagination.all(
                token ->
                        caller.callPatiently(
                                TransactionServiceGrpc.getDescribeWritersMethod(),
                                request.setFromProducerId(
                                                token.isEmpty()
                                                        ? Long.MIN_VALUE
                                                        : Long.parseLong(token))
                                        .build()),
                page -> {
                    if (page.getOpenTruncated()) { // a broker of version 1.1 knows no pages
                        throw new CompletionException(
                                new RefusedException(
                                        LogFailure.of(
                                                LogError.TRANSACTION_TOO_LARGE,
                                                "more than 1,000 transactions are open")));
                    }
                    return present(page).filter(isWanted).toList();
                },
                page -> page.hasNextProducerId() ? Long.toString(page.getNextProducerId()) : "");
    }

    private static Stream<WriterDescription> present(DescribeWritersResponse all) {
        return all.getWritersList().stream()
                .filter(writer -> writer.hasStaged() && !writer.getName().isEmpty());
    }

    private static String stateOf(WriterDescription writer) {
        StagedState stage = writer.getStaged();
        if (stage.getOpen() || stage.getNumber() == 0) {
            return stage.getOpen() ? ONGOING : "Empty";
        }
        return (writer.getUnmarkedCount() > 0 ? "Prepare" : "Complete")
                + (stage.getCommitted() ? "Commit" : "Abort");
    }

    /** Lists the ids that this broker coordinates, because clients ask every broker. */
    public static CompletableFuture<ListTransactionsResponseData> list(
            ListTransactionsRequestData request, KafkaCall call) {
        ListTransactionsResponseData response =
                new ListTransactionsResponseData()
                        .setUnknownStateFilters(
                                request.stateFilters().stream()
                                        .filter(state -> !STATES.contains(state))
                                        .toList());
        Set<Long> ids = Set.copyOf(request.producerIdFilters());
        Set<String> states = Set.copyOf(request.stateFilters());
        long nowMs = System.currentTimeMillis();
        Predicate<WriterDescription> matches =
                writer ->
                        (ids.isEmpty()
                                        || ids.contains(
                                                KafkaTransactionTranslator.toKafka(
                                                        writer.getWriter().getProducerId())))
                                && (states.isEmpty() || states.contains(stateOf(writer)))
                                && (request.durationFilter() < 0
                                        || nowMs - writer.getStaged().getBeginTimeMs()
                                                > request.durationFilter());
        return call.topology()
                .thenCompose(topology ->
                        writers(
                                call,
                                ids,
                                matches.and(writer ->
                                        topology.choose(writer.getName(), 0).id()
                                                == topology.self().id())))
                .thenApply(all ->
                        response.setTransactionStates(
                                all.stream().map(TransactionListHandlers::listed).toList()))
                .exceptionally(thrown ->
                        response.setErrorCode(
                                KafkaTransactionTranslator.errorOf(
                                                GatewayCallFailures.of(thrown),
                                                ApiKeys.LIST_TRANSACTIONS,
                                                false)
                                        .code()));
    }

    private static ListTransactionsResponseData.TransactionState listed(WriterDescription writer) {
        return new ListTransactionsResponseData.TransactionState()
                .setTransactionalId(writer.getName())
                .setProducerId(
                        KafkaTransactionTranslator.toKafka(writer.getWriter().getProducerId()))
                .setTransactionState(stateOf(writer));
    }

    public static CompletableFuture<DescribeTransactionsResponseData> describe(
            DescribeTransactionsRequestData request, KafkaCall call) {
        return call.each(
                        request.transactionalIds(),
                        id ->
                                (id.isEmpty()
                                                ? completedFuture(refusal(Errors.INVALID_REQUEST))
                                                : writers(call, id)
                                                        .thenApply(all ->
                                                                present(all)
                                                                        .findFirst()
                                                                        .map(
                                                                                TransactionListHandlers
                                                                                        ::describe)
                                                                        .orElseGet(() ->
                                                                                refusal(
                                                                                        Errors
                                                                                                .TRANSACTIONAL_ID_NOT_FOUND))))
                                        .exceptionally(thrown ->
                                                refusal(
                                                        KafkaTransactionTranslator.errorOf(
                                                                GatewayCallFailures.of(thrown),
                                                                ApiKeys.DESCRIBE_TRANSACTIONS,
                                                                false)))
                                        .thenApply(state -> state.setTransactionalId(id)))
                .thenApply(new DescribeTransactionsResponseData()::setTransactionStates);
    }

    private static DescribeTransactionsResponseData.TransactionState refusal(Errors error) {
        return new DescribeTransactionsResponseData.TransactionState().setErrorCode(error.code());
    }

    private static DescribeTransactionsResponseData.TransactionState describe(
            WriterDescription writer) {
        var state =
                new DescribeTransactionsResponseData.TransactionState()
                        .setTransactionState(stateOf(writer))
                        .setTransactionTimeoutMs(writer.getTimeoutMs())
                        .setTransactionStartTimeMs(
                                writer.getStaged().getBeginTimeMs() == 0
                                        ? -1
                                        : writer.getStaged().getBeginTimeMs())
                        .setProducerId(
                                KafkaTransactionTranslator.toKafka(
                                        writer.getWriter().getProducerId()));
        writer.getStaged().getPartitionsList().stream()
                .collect(
                        Collectors.groupingBy(
                                StagedPartition::getTopic,
                                TreeMap::new,
                                Collectors.mapping(
                                        StagedPartition::getPartition, Collectors.toList())))
                .forEach((topic, numbers) ->
                        state.topics()
                                .add(
                                        new DescribeTransactionsResponseData.TopicData()
                                                .setTopic(topic)
                                                .setPartitions(numbers)));
        return state;
    }

    /** Names only the producers that have an open transaction in a partition. */
    public static CompletableFuture<DescribeProducersResponseData> producers(
            DescribeProducersRequestData request, KafkaCall call) {
        GatewayCaller caller = call.caller();
        ListTransactionsRequest.Builder listing = ListTransactionsRequest.newBuilder();
        request.topics()
                .forEach(topic ->
                        topic.partitionIndexes()
                                .forEach(number ->
                                        listing.addPartitionsBuilder()
                                                .setTopic(topic.name())
                                                .setPartition(number)));
        return GatewayTopicQueries.leaders(
                        caller,
                        request.topics().stream()
                                .map(topic -> topic.name())
                                .filter(Topic::isValid)
                                .distinct()
                                .toList())
                .thenCombine(
                        caller.callPatiently(
                                TransactionServiceGrpc.getListTransactionsMethod(),
                                listing.build()),
                        Shares::new)
                .thenCombine(GatewayAccessCalls.rights(caller), Shares::shownTo)
                .<BiFunction<String, Integer, DescribeProducersResponseData.PartitionResponse>>
                        handle((shares, thrown) ->
                                thrown == null
                                        ? shares::of
                                        : (topic, number) ->
                                                failed(
                                                        KafkaErrors.ofPartition(
                                                                GatewayCallFailures.of(thrown)),
                                                        GatewayCallFailures.of(thrown).message()))
                .thenApply(answer ->
                        new DescribeProducersResponseData()
                                .setTopics(
                                        request.topics().stream()
                                                .map(topic ->
                                                        new DescribeProducersResponseData
                                                                        .TopicResponse()
                                                                .setName(topic.name())
                                                                .setPartitions(
                                                                        topic
                                                                                .partitionIndexes()
                                                                                .stream()
                                                                                .distinct()
                                                                                .map(number ->
                                                                                        answer.apply(
                                                                                                        topic
                                                                                                                .name(),
                                                                                                        number)
                                                                                                .setPartitionIndex(
                                                                                                        number))
                                                                                .toList()))
                                                .toList()));
    }

    private static DescribeProducersResponseData.PartitionResponse failed(
            Errors error, String why) {
        return new DescribeProducersResponseData.PartitionResponse()
                .setErrorCode(error.code())
                .setErrorMessage(why);
    }

    /** Open transactions of the cluster, by partition. */
    private static final class Shares {
        private final Map<KafkaPartition, PartitionLeader> leaders = new HashMap<>();
        private final Set<String> denied;
        private final ListTransactionsResponse listing;
        private final Map<KafkaPartition, List<OpenTransaction>> open;

        Shares(WatchTopicsResponse topics, ListTransactionsResponse listing) {
            topics.getTopicsList()
                    .forEach(topic ->
                            topic.getPartitionsList()
                                    .forEach(each ->
                                            leaders.put(
                                                    new KafkaPartition(
                                                            topic.getTopic(), each.getPartition()),
                                                    each)));
            this.denied = new HashSet<>(topics.getDeniedTopicsList());
            this.listing = listing;
            this.open =
                    listing.getTransactionsList().stream()
                            .collect(
                                    Collectors.groupingBy(each ->
                                            new KafkaPartition(
                                                    each.getTopic(), each.getPartition())));
        }

        Shares shownTo(PrincipalRights rights) {
            leaders.keySet().stream()
                    .map(KafkaPartition::topic)
                    .filter(topic ->
                            !rights.allows(
                                    Permission.onTopic(Operation.DESCRIBE, topic)
                                            .forTransactions()))
                    .forEach(denied::add);
            return this;
        }

        DescribeProducersResponseData.PartitionResponse of(String topic, int number) {
            PartitionLeader leader = leaders.get(new KafkaPartition(topic, number));
            if (leader == null || denied.contains(topic)) {
                return failed(
                        denied.contains(topic)
                                ? Errors.TOPIC_AUTHORIZATION_FAILED
                                : Errors.UNKNOWN_TOPIC_OR_PARTITION,
                        null);
            }
            if (!leader.hasLeaderId()
                    || listing.getUnreachableBrokerIdsList().contains(leader.getLeaderId())) {
                return failed(Errors.NOT_LEADER_OR_FOLLOWER, "the leader does not answer");
            }
            if (listing.getTruncated()) {
                return failed(
                        Errors.POLICY_VIOLATION,
                        "a broker has more than 1,000 open transactions in these partitions");
            }
            long nowMs = System.currentTimeMillis();
            return new DescribeProducersResponseData.PartitionResponse()
                    .setActiveProducers(
                            open.getOrDefault(new KafkaPartition(topic, number), List.of()).stream()
                                    .map(each ->
                                            new DescribeProducersResponseData.ProducerState()
                                                    .setProducerId(
                                                            KafkaTransactionTranslator.toKafka(
                                                                    each.getWriter()
                                                                            .getProducerId()))
                                                    .setLastTimestamp(nowMs - each.getAgeMs())
                                                    .setCoordinatorEpoch(-1)
                                                    .setCurrentTxnStartOffset(
                                                            each.getFirstOffset()))
                                    .toList());
        }
    }
}
