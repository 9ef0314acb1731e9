// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.rpc.Status;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.TopicRecords;
import io.taffrail.api.v1.TransactRequest;
import io.taffrail.api.v1.TransactionShare;
import io.taffrail.broker.records.trace.TraceContext;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.broker.transport.stream.CombinedFutures;
import io.taffrail.model.Acks;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicId;
import io.taffrail.model.TransactionLimits;
import io.taffrail.model.cluster.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Gives TransactionService what it needs from the write path: it allocates and checks writer ids,
 * and appends the records of a transaction. Thread-safe. Methods that are not static must be called
 * in the context of the client's call.
 */
public final class TransactionWrites {
    private final ProduceServices services;
    private final OpenWriteCalls writes;
    private final ProducerIdAllocator ids;
    private final Supplier<CallerProducerIds> caller;

    /**
     * Records that a transaction has in a partition.
     *
     * @param confirmed their end, if this call has appended them all; otherwise they must be
     *     checked (T4)
     */
    public record Written(
            TopicId topicId, int partition, int recordCount, Optional<ConfirmedShare> confirmed) {}

    /** Records of one topic, and their partitions. */
    private record Routed(TopicId topicId, ValidatedAppend terms, List<PartitionAppend> shares) {}

    TransactionWrites(
            ProduceServices services,
            OpenWriteCalls writes,
            ProducerIdAllocator ids,
            Supplier<CallerProducerIds> caller) {
        this.services = services;
        this.writes = writes;
        this.ids = ids;
        this.caller = caller;
    }

    /** Refuses a name to which no client may write. */
    public static void checkTopic(String field, String topic) throws RefusedException {
        ProduceRequestChecks.requireTopicName(field, topic);
    }

    /** Returns an id that was never used, and that is bound to the caller. */
    public CompletableFuture<Long> newWriterId(int coordinator) {
        CallerProducerIds owner = caller.get();
        return ids.next().thenApply(number -> owner.writerIdFor(coordinator, number));
    }

    /** Refuses the id of another principal's writer. */
    public void requireOwn(long writerId) throws RefusedException {
        Optional<LogFailure> refusal = caller.get().refusalOfWriter(writerId);
        if (refusal.isPresent()) {
            throw new RefusedException(refusal.get());
        }
    }

    /** Returns where work runs that takes longer for a larger request. */
    public Executor executorFor(int requestBytes) {
        return requestBytes >= services.limits().largeRequestBytes()
                ? services.worker()
                : Runnable::run;
    }

    /** Finds the topics of the shares that a client has written itself. */
    public CompletableFuture<List<Written>> find(List<TransactionShare> shares) {
        AppendCancellation cancellation = AppendCancellation.ofCurrentCall();
        return CombinedFutures.list(
                shares.stream().map(share -> find(share, cancellation)).toList());
    }

    private CompletableFuture<Written> find(
            TransactionShare share, AppendCancellation cancellation) {
        Optional<TopicId> topicId =
                share.getTopicId().isEmpty()
                        ? Optional.empty()
                        : Optional.of(TopicId.parse(share.getTopicId()));
        return FreshTopicLookup.find(
                        services,
                        new PartitionQuery(
                                share.getTopic(),
                                share.getPartition(),
                                topicId,
                                OptionalInt.empty()),
                        cancellation)
                .thenApply(topic ->
                        new Written(
                                topic.topic().topicId(),
                                share.getPartition(),
                                share.getRecordCount(),
                                Optional.empty()));
    }

    /**
     * Appends the records of a request. Fails with a {@link RefusedException} before the first
     * append, or with the {@link StatusRuntimeException} of a partition.
     */
    public CompletableFuture<List<Written>> append(TransactRequest request, TraceContext trace) {
        services.observer().received(request.getSerializedSize());
        AppendCancellation cancellation = AppendCancellation.ofCurrentCall();
        Deadline deadline = Context.current().getDeadline();
        Executor executor = executorFor(request.getSerializedSize());
        Map<String, List<TopicRecords>> byTopic =
                request.getRecordsList().stream()
                        .filter(entry -> entry.getRecordsCount() > 0)
                        .collect(
                                Collectors.groupingBy(
                                        TopicRecords::getTopic, TreeMap::new, Collectors.toList()));
        List<CompletableFuture<Routed>> routed = new ArrayList<>();
        byTopic.forEach((name, entries) ->
                routed.add(
                        FreshTopicLookup.find(services, name, cancellation)
                                .thenApplyAsync(
                                        topic -> route(request, topic, entries), executor)));
        return CombinedFutures.list(routed)
                .thenCompose(topics ->
                        append(
                                topics,
                                terms ->
                                        new TopicAppender(
                                                services,
                                                writes,
                                                terms,
                                                cancellation,
                                                deadline,
                                                trace,
                                                executor)));
    }

    /** Chooses partitions. A repeated request gets the same ones, unless the topic has changed. */
    private static Routed route(
            TransactRequest request, TopicImage topic, List<TopicRecords> entries) {
        long writerId = request.getWriter().getProducerId();
        AppendRequest.Builder all =
                AppendRequest.newBuilder()
                        .setTopic(topic.topic().name())
                        .setProducerId(writerId)
                        .setProducerEpoch(request.getNumber());
        Map<Integer, List<Integer>> byPartition = new TreeMap<>();
        for (TopicRecords entry : entries) {
            int first = all.getRecordsCount();
            List<PartitionAppend> shares =
                    entry.hasPartition()
                            ? List.of(
                                    new PartitionAppend(
                                            query(topic, entry.getPartition()),
                                            IntStream.range(0, entry.getRecordsCount())
                                                    .boxed()
                                                    .toList()))
                            : RecordRouter.route(
                                    topic,
                                    entry.getRecordsList(),
                                    (int) writerId + request.getNumber());
            for (PartitionAppend share : shares) {
                List<Integer> places =
                        byPartition.computeIfAbsent(
                                share.query().partition(), none -> new ArrayList<>());
                share.records().forEach(index -> places.add(first + index));
            }
            all.addAllRecords(entry.getRecordsList());
        }
        return new Routed(
                topic.topic().topicId(),
                new ValidatedAppend(all.build(), Acks.ALL, Optional.empty()),
                byPartition.entrySet().stream()
                        .map(each ->
                                new PartitionAppend(query(topic, each.getKey()), each.getValue()))
                        .toList());
    }

    private static PartitionQuery query(TopicImage topic, int partition) {
        return new PartitionQuery(
                topic.topic().name(),
                partition,
                Optional.of(topic.topic().topicId()),
                OptionalInt.empty());
    }

    private static CompletableFuture<List<Written>> append(
            List<Routed> topics, Function<ValidatedAppend, TopicAppender> appends) {
        if (topics.stream().mapToInt(topic -> topic.shares.size()).sum()
                > TransactionLimits.MAX_PARTITIONS) {
            return CompletableFuture.failedFuture(
                    new RefusedException(
                            TransactionLimits.exceeded(
                                    TransactionLimits.MAX_PARTITIONS, "partitions")));
        }
        return CombinedFutures.list(
                        topics.stream()
                                .map(topic -> append(topic, appends.apply(topic.terms)))
                                .toList())
                .thenApply(all -> all.stream().flatMap(List::stream).toList());
    }

    private static CompletableFuture<List<Written>> append(Routed topic, TopicAppender appends) {
        return appends.run(topic.shares)
                .thenApply(results -> {
                    results.forEach(appends::observe);
                    return results.stream().map(result -> written(topic, result)).toList();
                });
    }

    /** Names the partition of an invalid record, whose index is not one of the client's request. */
    private static Status located(Status why, String topic, int partition) {
        return StatusTranslator.fromStatus(why)
                .filter(LogFailure::isInvalidArgument)
                .map(failure ->
                        new LogFailure(
                                failure.error(),
                                "%s-%d: %s".formatted(topic, partition, failure.message()),
                                failure.metadata(),
                                Optional.of("records"),
                                failure.retryDelay()))
                .map(StatusTranslator::toStatus)
                .orElse(why);
    }

    private static Written written(Routed topic, PartitionAppendResult result) {
        if (result.outcome() instanceof PartitionAppendOutcome.Failed failed) {
            throw StatusTranslator.toException(
                    located(failed.why(), topic.terms.request().getTopic(), result.partition()));
        }
        PartitionAppendOutcome.Appended appended =
                (PartitionAppendOutcome.Appended) result.outcome();
        int count = result.records().size();
        PartitionAppendOutcome.Run last = appended.runs().get(appended.runs().size() - 1);
        boolean isNew =
                appended.runs().stream()
                        .allMatch(run -> !run.duplicate() && run.baseOffset().isPresent());
        return new Written(
                topic.topicId,
                result.partition(),
                count,
                isNew
                        ? Optional.of(
                                new ConfirmedShare(
                                        count,
                                        last.baseOffset().getAsLong() + last.records() - 1,
                                        appended.leaderEpoch()))
                        : Optional.empty());
    }
}
