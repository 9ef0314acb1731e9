// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import io.taffrail.client.Admin;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.model.LogError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Decides when {@code consume --group --until-end} may stop: once the whole group has passed the
 * offsets at which the partitions ended when the command started. The member's own partitions are
 * not enough, because it may get more, such as those of a run that was killed. Used by the thread
 * that polls.
 */
final class GroupUntilEndCheck {
    private static final long ASK_EVERY_NANOS = Duration.ofSeconds(1).toNanos();

    private final Admin admin;
    private final String groupId;
    private final String topic;

    /** End offsets that are not reached yet. */
    private final Map<PartitionRef, Long> ends;

    private long askedNanos = System.nanoTime();

    /** Request in progress. It is not awaited, because records must flow while a leader is away. */
    private Optional<CompletableFuture<Answer>> asked = Optional.empty();

    private record Answer(TopicDescription topic, GroupDescription group) {}

    private GroupUntilEndCheck(
            Admin admin, String groupId, String topic, Map<PartitionRef, Long> ends) {
        this.admin = admin;
        this.groupId = groupId;
        this.topic = topic;
        this.ends = new HashMap<>(ends);
    }

    /**
     * Returns a test of whether a member may stop, because the ends of all topics are reached. Call
     * it when all polled records are written.
     */
    static Predicate<GroupConsumer> ofAll(
            Admin admin, String groupId, Map<PartitionRef, Long> ends) {
        Map<String, Map<PartitionRef, Long>> byTopic = new HashMap<>();
        ends.forEach((partition, end) ->
                byTopic.computeIfAbsent(partition.topic(), topic -> new HashMap<>())
                        .put(partition, end));
        List<GroupUntilEndCheck> open = new ArrayList<>();
        byTopic.forEach(
                (topic, own) -> open.add(new GroupUntilEndCheck(admin, groupId, topic, own)));
        return member -> {
            open.removeIf(end -> end.isReached(member));
            return open.isEmpty();
        };
    }

    private boolean isReached(GroupConsumer member) {
        Set<PartitionRef> own = member.assignment();
        ends.entrySet()
                .removeIf(end ->
                        own.contains(end.getKey())
                                && member.position(end.getKey()).offset().orElse(-1)
                                        >= end.getValue());
        if (member.memberId().isPresent()
                && (!own.containsAll(ends.keySet()) || hasShrunk(member))) {
            followGroup();
        }
        return ends.isEmpty();
    }

    /**
     * Returns whether a partition now ends earlier: at an open transaction, or after an unclean
     * election.
     */
    private boolean hasShrunk(GroupConsumer member) {
        return ends.entrySet().stream()
                .anyMatch(end ->
                        member.highWatermark(end.getKey()).orElse(Long.MAX_VALUE) < end.getValue());
    }

    private void followGroup() {
        if (asked.isPresent() && asked.get().isDone()) {
            take(asked.get());
            asked = Optional.empty();
        } else if (asked.isEmpty() && System.nanoTime() - askedNanos >= ASK_EVERY_NANOS) {
            askedNanos = System.nanoTime();
            asked =
                    Optional.of(
                            admin.describeTopic(topic, false)
                                    .thenCombine(admin.describeGroup(groupId), Answer::new));
        }
    }

    private void take(CompletableFuture<Answer> done) {
        try {
            // Fails if the topic was deleted. If it was created again, it may be smaller.
            Answer answer = TaffrailClient.await(done);
            ends.keySet()
                    .removeIf(
                            partition -> partition.partition() >= answer.topic().partitionCount());

            for (GroupProgress progress : answer.group().partitions()) {
                Long end = ends.get(progress.partition());
                // A position may stay before markers and aborted records for ever.
                boolean isDrained = progress.lagRecords().equals(OptionalLong.of(0));
                if (end != null && (progress.offset() >= end || isDrained)) {
                    ends.remove(progress.partition());
                }
            }
        } catch (TaffrailException e) {
            if (!e.retriable() || e.is(LogError.UNKNOWN_TOPIC)) {
                throw e;
            }
        }
    }
}
