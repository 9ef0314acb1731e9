// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import io.taffrail.client.Admin;
import io.taffrail.client.GroupConsumer;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.ListedOffset;
import io.taffrail.client.admin.OffsetSpec;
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
import java.util.stream.Collectors;

/**
 * End of {@code consume --group --until-end}: the whole group has passed the offsets at which the
 * partitions ended at the start. The member's own partitions are not enough, because it may get
 * more, such as those of a run that was killed. Used by the thread that polls.
 */
final class GroupEnd {
    private static final long ASK_EVERY_NANOS = Duration.ofSeconds(1).toNanos();

    private final Admin admin;
    private final String groupId;
    private final String topic;

    /** End offsets that are not reached yet. */
    private final Map<PartitionRef, Long> ends;

    private long askedNanos = System.nanoTime();

    /** Request in progress. It is not awaited, because records must flow while a leader is away. */
    private Optional<CompletableFuture<Answer>> asked = Optional.empty();

    /** State of the topic, then its stable offsets, then the group, read in this order. */
    private record Answer(
            TopicDescription topic,
            Map<PartitionRef, ListedOffset> stableOffsets,
            GroupDescription group) {

        /**
         * Returns whether the group has no records left before {@code end}. Its position may stay
         * before markers and aborted records for ever. The lag is not enough, because brokers of an
         * earlier version also report none at an open transaction.
         */
        boolean isDrained(GroupProgress progress, long end) {
            long highWatermark =
                    topic.partitions()
                            .get(progress.partition().partition())
                            .offsets()
                            .map(log -> log.highWatermark().orElse(end))
                            .orElse(end);
            return progress.lagRecords().equals(OptionalLong.of(0))
                    && stableOffsets.get(progress.partition()).offset().orElse(-1)
                            >= Math.min(end, highWatermark);
        }
    }

    private GroupEnd(Admin admin, String groupId, String topic, Map<PartitionRef, Long> ends) {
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
        ends.forEach(
                (partition, end) ->
                        byTopic.computeIfAbsent(partition.topic(), topic -> new HashMap<>())
                                .put(partition, end));
        List<GroupEnd> open = new ArrayList<>();
        byTopic.forEach((topic, own) -> open.add(new GroupEnd(admin, groupId, topic, own)));
        return member -> {
            open.removeIf(end -> end.isReached(member));
            return open.isEmpty();
        };
    }

    private boolean isReached(GroupConsumer member) {
        Set<PartitionRef> own = member.assignment();
        ends.entrySet()
                .removeIf(
                        end ->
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
                .anyMatch(
                        end ->
                                member.highWatermark(end.getKey()).orElse(Long.MAX_VALUE)
                                        < end.getValue());
    }

    private void followGroup() {
        if (asked.isPresent() && asked.get().isDone()) {
            take(asked.get());
            asked = Optional.empty();
        } else if (asked.isEmpty() && System.nanoTime() - askedNanos >= ASK_EVERY_NANOS) {
            askedNanos = System.nanoTime();
            List<PartitionRef> partitions = List.copyOf(ends.keySet());
            asked =
                    Optional.of(
                            admin.describeTopic(topic, true)
                                    .thenCompose(found -> ask(found, partitions)));
        }
    }

    /**
     * Asks for the lag last. Otherwise a transaction could commit after a lag of 0, and before the
     * stable offset is read.
     */
    private CompletableFuture<Answer> ask(TopicDescription found, List<PartitionRef> partitions) {
        Map<PartitionRef, OffsetSpec> specs =
                partitions.stream()
                        .filter(each -> each.partition() < found.partitionCount())
                        .collect(Collectors.toMap(each -> each, each -> OffsetSpec.stable()));
        CompletableFuture<Map<PartitionRef, ListedOffset>> listed =
                specs.isEmpty()
                        ? CompletableFuture.completedFuture(Map.of())
                        : admin.listOffsets(specs);
        return listed.thenCompose(
                stable ->
                        admin.describeGroup(groupId)
                                .thenApply(group -> new Answer(found, stable, group)));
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
                if (end != null && (progress.offset() >= end || answer.isDrained(progress, end))) {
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
