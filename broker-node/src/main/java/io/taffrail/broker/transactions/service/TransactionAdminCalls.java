// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.service;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.OpenShares;
import io.taffrail.api.internal.v1.WriterRequest;
import io.taffrail.api.internal.v1.WriterResponse;
import io.taffrail.api.v1.AbortTransactionRequest;
import io.taffrail.api.v1.AbortTransactionResponse;
import io.taffrail.api.v1.DescribeWritersRequest;
import io.taffrail.api.v1.DescribeWritersResponse;
import io.taffrail.api.v1.ForcedAbort;
import io.taffrail.api.v1.ListTransactionsRequest;
import io.taffrail.api.v1.ListTransactionsResponse;
import io.taffrail.api.v1.OpenTransaction;
import io.taffrail.api.v1.StagedPartition;
import io.taffrail.api.v1.Writer;
import io.taffrail.api.v1.WriterDescription;
import io.taffrail.broker.coordinator.GroupRequestChecks;
import io.taffrail.broker.coordinator.GroupTopic;
import io.taffrail.broker.coordinator.WriterAccess;
import io.taffrail.broker.coordinator.WriterLists;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.broker.coordinator.state.WriterTransactionPart;
import io.taffrail.broker.security.CallRights;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.NoMetadataError;
import io.taffrail.broker.transactions.parts.OpenTransactionListing;
import io.taffrail.broker.transactions.parts.TransactionPartRouter;
import io.taffrail.broker.transport.stream.CombinedFutures;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.access.PrincipalRights;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.model.cluster.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Handles the TransactionService methods for operators, which list open transactions, describe
 * their producers (writers), and abort transactions. Thread-safe; no method blocks.
 */
final class TransactionAdminCalls {
    private final OpenTransactionListing listing;
    private final TransactionPartRouter leaders;
    private final WriterAccess coordinators;
    private final ClusterView cluster;

    TransactionAdminCalls(
            OpenTransactionListing listing,
            TransactionPartRouter leaders,
            WriterAccess coordinators,
            ClusterView cluster) {
        this.listing = listing;
        this.leaders = leaders;
        this.coordinators = coordinators;
        this.cluster = cluster;
    }

    CompletableFuture<ListTransactionsResponse> list(ListTransactionsRequest request) {
        NoMetadataError.refuse(cluster.image());
        PrincipalRights rights = CallRights.current().rights().get();
        return listing.everywhere(request.getPartitionsList())
                .thenCompose(found ->
                        groupsOf(found.getTransactionsList())
                                .thenApply(writers -> {
                                    ListTransactionsResponse.Builder shown =
                                            found.toBuilder().clearTransactions();
                                    for (OpenTransaction open : found.getTransactionsList()) {
                                        Writer writer =
                                                writers.getOrDefault(
                                                        open.getWriter().getProducerId(),
                                                        open.getWriter());
                                        if (isShown(
                                                        writer.getGroupId(),
                                                        request.getGroupId(),
                                                        rights)
                                                && rights.allows(
                                                        Permission.onTopic(
                                                                        Operation.DESCRIBE,
                                                                        open.getTopic())
                                                                .forTransactions())) {
                                            shown.addTransactions(
                                                    open.toBuilder().setWriter(writer));
                                        }
                                    }
                                    return shown.build();
                                }));
    }

    private static boolean isShown(String groupId, String wanted, PrincipalRights rights) {
        return wanted.isEmpty()
                ? groupId.isEmpty()
                        || rights.allows(
                                Permission.onGroup(Operation.DESCRIBE, groupId).forTransactions())
                : wanted.equals(groupId);
    }

    /** Returns the writers by their ids, without those whose coordinators do not answer. */
    private CompletableFuture<Map<Long, Writer>> groupsOf(List<OpenTransaction> transactions) {
        Map<Integer, OpenShares.Builder> byCoordinator = new TreeMap<>();
        transactions.stream()
                .map(open -> open.getWriter().getProducerId())
                .distinct()
                .forEach(id ->
                        byCoordinator
                                .computeIfAbsent(
                                        WriterIds.coordinatorOf(id),
                                        none -> OpenShares.newBuilder())
                                .addSharesBuilder()
                                .setProducerId(id));
        List<CompletableFuture<WriterResponse>> answers = new ArrayList<>();
        byCoordinator.forEach((partition, ids) ->
                answers.add(
                        coordinators
                                .ask(
                                        partition,
                                        WriterRequest.newBuilder().setGroupsOf(ids).build(),
                                        Optional.empty())
                                .exceptionally(silent -> WriterResponse.getDefaultInstance())));
        return CombinedFutures.list(answers)
                .thenApply(all ->
                        all.stream()
                                .flatMap(answer -> answer.getWritersList().stream())
                                .collect(
                                        Collectors.toMap(Writer::getProducerId, writer -> writer)));
    }

    CompletableFuture<DescribeWritersResponse> describe(DescribeWritersRequest request)
            throws RefusedException {
        if (request.getGroupId().isEmpty()) {
            return request.hasFromProducerId() ? describePage(request) : describeAll(request);
        }
        GroupRequestChecks.checkGroupId(request.getGroupId(), "group_id");
        PrincipalRights rights = CallRights.current().rights().get();
        return describeAt(GroupTopic.partitionOf(request.getGroupId()), request)
                .thenApply(all -> withoutHiddenTopics(all, rights));
    }

    private static DescribeWritersResponse withoutHiddenTopics(
            DescribeWritersResponse all, PrincipalRights rights) {
        DescribeWritersResponse.Builder shown = all.toBuilder();
        for (WriterDescription.Builder writer : shown.getWritersBuilderList()) {
            if (writer.hasStaged()) {
                List<StagedPartition> visible =
                        writer.getStaged().getPartitionsList().stream()
                                .filter(each ->
                                        rights.allows(
                                                Permission.onTopic(
                                                        Operation.DESCRIBE, each.getTopic())))
                                .toList();
                writer.getStagedBuilder().clearPartitions().addAllPartitions(visible);
            }
        }
        return shown.build();
    }

    /** Asks one coordinator after the other, to limit the memory of their answers. */
    private CompletableFuture<DescribeWritersResponse> describeAll(DescribeWritersRequest request) {
        PrincipalRights rights = CallRights.current().rights().get();
        CompletableFuture<DescribeWritersResponse> all =
                CompletableFuture.completedFuture(DescribeWritersResponse.getDefaultInstance());
        for (int i = 0; i < GroupTopic.PARTITIONS; i++) {
            int partition = i;
            all =
                    all.thenCompose(before ->
                            describeAt(partition, request)
                                    .thenApply(more -> merged(before, more, rights)));
        }
        return all;
    }

    /**
     * Asks one coordinator, whose number is at the top of its writers' ids. The page may be empty.
     */
    private CompletableFuture<DescribeWritersResponse> describePage(
            DescribeWritersRequest request) {
        PrincipalRights rights = CallRights.current().rights().get();
        OptionalInt first = coordinatorFrom(request, request.getFromProducerId());
        if (first.isEmpty()) {
            return CompletableFuture.completedFuture(DescribeWritersResponse.getDefaultInstance());
        }
        return describeAt(first.getAsInt(), request)
                .thenApply(found -> {
                    DescribeWritersResponse.Builder page = found.toBuilder().clearWriters();
                    found.getWritersList().stream()
                            .filter(each -> isShown(each.getWriter().getGroupId(), "", rights))
                            .forEach(page::addWriters);
                    if (!found.hasNextProducerId()
                            && first.getAsInt() + 1 < GroupTopic.PARTITIONS) {
                        coordinatorFrom(request, WriterIds.of(first.getAsInt() + 1, 0, 0))
                                .ifPresent(
                                        next -> page.setNextProducerId(WriterIds.of(next, 0, 0)));
                    }
                    return page.build();
                });
    }

    /** Returns the first coordinator that can have a wanted writer with at least this id. */
    private static OptionalInt coordinatorFrom(DescribeWritersRequest request, long from) {
        return (request.getProducerIdsCount() == 0
                        ? Stream.of(from)
                        : request.getProducerIdsList().stream())
                .filter(id -> id >= from && WriterIds.isWriter(id))
                .mapToInt(WriterIds::coordinatorOf)
                .filter(coordinator -> coordinator < GroupTopic.PARTITIONS)
                .min();
    }

    private static DescribeWritersResponse merged(
            DescribeWritersResponse before, DescribeWritersResponse more, PrincipalRights rights) {
        Stream<WriterDescription> shown =
                more.getWritersList().stream()
                        .filter(each -> isShown(each.getWriter().getGroupId(), "", rights));
        return WriterLists.of(Stream.concat(before.getWritersList().stream(), shown), before, more);
    }

    private CompletableFuture<DescribeWritersResponse> describeAt(
            int partition, DescribeWritersRequest request) {
        return coordinators
                .ask(
                        partition,
                        WriterRequest.newBuilder().setDescribe(request).build(),
                        Optional.empty())
                .thenApply(WriterResponse::getDescribed);
    }

    CompletableFuture<AbortTransactionResponse> abort(AbortTransactionRequest request)
            throws RefusedException {
        long writerId = request.getWriter().getProducerId();
        if (request.hasForce()) {
            return force(writerId, request.getForce());
        }
        TransactionRequestChecks.check(request.getWriter());
        return coordinators
                .ask(
                        WriterIds.coordinatorOf(writerId),
                        WriterRequest.newBuilder()
                                .setWriter(request.getWriter())
                                .setClose("OPERATOR")
                                .build(),
                        Optional.empty())
                .thenApply(closed ->
                        AbortTransactionResponse.newBuilder()
                                .setCommittedCount(closed.getCommittedCount())
                                .build());
    }

    private CompletableFuture<AbortTransactionResponse> force(long writerId, ForcedAbort force)
            throws RefusedException {
        TransactionRequestChecks.checkId(writerId, "writer.producer_id");
        TransactionRequestChecks.check(force);
        TopicImage topic =
                cluster.image()
                        .topic(force.getTopic())
                        .orElseThrow(() ->
                                new RefusedException(
                                        LogFailure.of(
                                                LogError.UNKNOWN_TOPIC,
                                                "the topic "
                                                        + force.getTopic()
                                                        + " does not exist")));
        TransactionPart nothing =
                new TransactionPart(
                        force.getNumber(),
                        new PartitionId(topic.topic().topicId(), force.getPartition()),
                        ConfirmedShare.NONE);
        return leaders.ask(
                        List.of(
                                TransactionPartRouter.marker(
                                        new WriterTransactionPart(writerId, nothing))))
                .get(0)
                .thenApply(result -> {
                    if (result.hasError()) {
                        throw StatusTranslator.toException(result.getError());
                    }
                    if (result.getSizeBytes() == 0) {
                        throw StatusTranslator.toException(
                                LogFailure.of(
                                        LogError.UNKNOWN_PRODUCER,
                                        "transaction %d of writer %s is not open in %s-%d"
                                                .formatted(
                                                        force.getNumber(),
                                                        WriterIds.format(writerId),
                                                        force.getTopic(),
                                                        force.getPartition())));
                    }
                    return AbortTransactionResponse.getDefaultInstance();
                });
    }
}
