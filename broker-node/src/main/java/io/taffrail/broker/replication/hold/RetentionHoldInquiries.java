// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.hold;

import io.taffrail.api.internal.v1.HoldQuestion;
import io.taffrail.api.internal.v1.HoldsRequest;
import io.taffrail.api.internal.v1.PartitionHold;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Collectors;

/**
 * Asks the coordinators, for this broker's leaders, which old records and tombstones are still
 * needed by work queues and consumer groups (H1). Questions that come together share one {@link
 * RetentionHoldPoll}, and a broker with nothing to delete asks nothing. Thread-safe.
 */
public final class RetentionHoldInquiries implements RetentionHolds {
    private static final Duration GATHERING = Duration.ofMillis(20);
    private static final int MAX_QUESTIONS = 500; // in one request
    private static final int MAX_EPOCHS = 32; // in one question

    private final ClusterView cluster;
    private final HeldBackPartitions heldBack;
    private final ClusterOutageTracker outages;
    private final TimeLimit gathering;

    /** Way to the coordinators. It comes later, because they are built from the replicas. */
    private final CompletableFuture<RetentionHoldPoll> poll = new CompletableFuture<>();

    // Guarded by this
    private final Map<Subject, Inquiry> waiting = new LinkedHashMap<>();
    private boolean isAsking;

    private record Subject(TopicPartition partition, boolean isTombstones) {}

    private record Inquiry(
            HoldQuestion question, CompletableFuture<Optional<List<PartitionHold>>> answer) {}

    public RetentionHoldInquiries(
            ClusterView cluster,
            HeldBackPartitions heldBack,
            ClusterOutageTracker outages,
            ScheduledExecutorService timer) {
        this.cluster = cluster;
        this.heldBack = heldBack;
        this.outages = outages;
        this.gathering = new TimeLimit(timer, GATHERING);
    }

    /** Begins to ask. Earlier questions have waited. */
    public void start(RetentionHoldPoll coordinators) {
        poll.complete(coordinators);
    }

    /** Returns the partitions that queues hold back. */
    public HeldBackPartitions heldBack() {
        return heldBack;
    }

    public ClusterOutageTracker outages() {
        return outages;
    }

    @Override
    public CompletableFuture<Long> ofQueues(PartitionLog log, long expiredEnd) {
        TopicPartition partition = log.partition();
        return ask(partition, about(log).build())
                .map(answer ->
                        answer.thenApply(holds -> {
                            RetentionHoldVerdict verdict =
                                    RetentionHoldVerdict.of(expiredEnd, holds);
                            heldBack.note(partition, verdict);
                            return verdict.heldOffset();
                        }))
                .orElseGet(() -> CompletableFuture.completedFuture(0L));
    }

    @Override
    public void onNothingExpired(TopicPartition partition) {
        heldBack.forget(partition);
    }

    @Override
    public CompletableFuture<OfGroups> ofGroups(
            PartitionLog log, long expiredEnd, long horizon, Duration retention) {
        TopicPartition partition = log.partition();
        if (partition.topic().equals(TopicEntry.GROUPS)) { // its coordinators hold it (G5)
            return CompletableFuture.completedFuture(new OfGroups(expiredEnd, true));
        }
        OfGroups unknown = new OfGroups(0, false);
        boolean mayCheck = cluster.image().featureLevel() >= FeatureLevel.HOLDS;
        if (expiredEnd == 0 && !mayCheck) {
            return CompletableFuture.completedFuture(unknown);
        }
        HoldQuestion.Builder question = about(log);
        question.getTombstonesBuilder().setHorizon(horizon).setRetentionMs(retention.toMillis());
        return ask(partition, question.build())
                .map(answer ->
                        answer.thenApply(holds ->
                                new OfGroups(
                                        RetentionHoldVerdict.of(expiredEnd, holds).heldOffset(),
                                        mayCheck && areChecked(holds))))
                .orElseGet(() -> CompletableFuture.completedFuture(unknown));
    }

    private static boolean areChecked(Optional<List<PartitionHold>> holds) {
        return holds.isPresent() && holds.get().stream().noneMatch(PartitionHold::getUnchecked);
    }

    @Override
    public Optional<LogFailure> refusalOfAppend(TopicPartition partition) {
        return heldBack.refusalOfAppend(partition);
    }

    private HoldQuestion.Builder about(PartitionLog log) {
        TopicPartition partition = log.partition();
        return HoldQuestion.newBuilder()
                .setTopic(partition.topic())
                .setTopicId(partition.topicId().toString())
                .setPartition(partition.partition())
                .putAllEpochStarts(epochsInDoubt(log));
    }

    /** Returns the last epochs up to an unclean election, after which a position may be wrong. */
    private Map<Integer, Long> epochsInDoubt(PartitionLog log) {
        int unclean =
                cluster.image()
                        .partition(log.partition().topicId(), log.partition().partition())
                        .map(PartitionEntry::uncleanEpoch)
                        .orElse(Integer.MAX_VALUE);
        if (unclean == 0) {
            return Map.of();
        }
        NavigableMap<Integer, Long> starts = log.epochStarts();
        starts.tailMap(Objects.requireNonNullElse(starts.ceilingKey(unclean), unclean), false)
                .clear();
        while (starts.size() > MAX_EPOCHS) {
            starts.pollFirstEntry();
        }
        return starts;
    }

    /** Returns the coming answer, or empty if the same question waits already. */
    private synchronized Optional<CompletableFuture<Optional<List<PartitionHold>>>> ask(
            TopicPartition partition, HoldQuestion question) {
        if (outages.isUnsettled(partition)) {
            return Optional.of(CompletableFuture.completedFuture(Optional.empty()));
        }
        Inquiry inquiry = new Inquiry(question, new CompletableFuture<>());
        if (waiting.putIfAbsent(new Subject(partition, question.hasTombstones()), inquiry)
                != null) {
            return Optional.empty();
        }
        if (!isAsking) {
            isAsking = true;
            askSoon();
        }
        return Optional.of(inquiry.answer);
    }

    private void askSoon() {
        var _ = gathering.whenOver().thenCompose(over -> poll).thenAccept(this::askNow);
    }

    private void askNow(RetentionHoldPoll coordinators) {
        List<Inquiry> asked = takeWaiting();
        HoldsRequest request =
                HoldsRequest.newBuilder()
                        .addAllQuestions(asked.stream().map(Inquiry::question).toList())
                        .build();
        var _ =
                coordinators
                        .ask(request)
                        .thenAccept(holds -> answer(asked, holds))
                        .whenComplete((none, thrown) -> goOn());
    }

    private synchronized List<Inquiry> takeWaiting() {
        return waiting.keySet().stream().limit(MAX_QUESTIONS).toList().stream()
                .map(waiting::remove)
                .toList();
    }

    private static void answer(List<Inquiry> asked, Optional<List<PartitionHold>> holds) {
        Optional<Map<Integer, List<PartitionHold>>> byQuestion =
                holds.map(all ->
                        all.stream().collect(Collectors.groupingBy(PartitionHold::getQuestion)));
        for (int i = 0; i < asked.size(); i++) {
            int index = i;
            asked.get(i)
                    .answer
                    .complete(byQuestion.map(found -> found.getOrDefault(index, List.of())));
        }
    }

    private synchronized void goOn() {
        isAsking = !waiting.isEmpty();
        if (isAsking) {
            askSoon();
        }
    }
}
