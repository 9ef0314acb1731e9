// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.service;

import io.taffrail.broker.coordinator.LeaderQueries.Question;
import io.taffrail.broker.coordinator.state.CoordinatorState;
import io.taffrail.broker.coordinator.state.GroupPartitionEntry;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.groups.describe.CoveredPartitions;
import io.taffrail.broker.groups.describe.GroupLagCalculator;
import io.taffrail.model.LogPosition;
import io.taffrail.model.cluster.TopicImage;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Scans the committed offsets of a broker's consumer groups once, for metrics, and keeps those that
 * are furthest behind or have missed deleted records. It estimates lag from the logs' start and end
 * offsets, so that it needs no request to a leader for each committed offset. For one thread.
 */
final class PositionSurvey {
    private static final LogPosition NONE = new LogPosition(0, OptionalInt.empty());

    /**
     * Position of a group, or offset 0 if it has none (G9).
     *
     * @param unread estimate of its lag
     * @param unreadPart the same as a part of its log
     */
    record Committed(
            String groupId,
            String topic,
            PartitionId partition,
            LogPosition position,
            long unread,
            double unreadPart) {
        GroupLagCalculator.Asked asked() {
            return new GroupLagCalculator.Asked(
                    position.offset(),
                    position.leaderEpoch(),
                    Question.record(partition, position.offset()));
        }
    }

    /** The first items in an order. */
    private static final class First<T> {
        private final int count;
        private final Comparator<T> order;
        private final PriorityQueue<T> kept;

        First(int count, Comparator<T> order) {
            this.count = count;
            this.order = order;
            this.kept = new PriorityQueue<>(order.reversed());
        }

        void offer(T item) {
            if (kept.size() < count) {
                kept.add(item);
            } else if (order.compare(item, kept.element()) < 0) {
                kept.remove();
                kept.add(item);
            }
        }

        List<T> sorted() {
            return kept.stream().sorted(order).toList();
        }
    }

    private final Map<PartitionId, Long> starts;
    private final Map<PartitionId, Long> ends;
    private final Predicate<GroupLagCalculator.Asked> isDoubted;
    private final First<Committed> lagging;
    private final First<Committed> doubted;
    private final First<Committed> nearRetention;
    private final First<GroupMetricsSource.Expired> expired;
    private int groups;
    private int members;
    private int positions;

    /**
     * @param starts log starts of the partitions whose leaders have answered, like {@code ends}
     * @param isDoubted whether an unclean election may have put a position further behind
     * @param listed number of positions and groups to keep
     * @param measured the same for {@link #nearRetention}
     */
    PositionSurvey(
            Map<PartitionId, Long> starts,
            Map<PartitionId, Long> ends,
            Predicate<GroupLagCalculator.Asked> isDoubted,
            int listed,
            int measured) {
        this.starts = starts;
        this.ends = ends;
        this.isDoubted = isDoubted;
        Comparator<Committed> byLag =
                Comparator.comparingLong(Committed::unread)
                        .reversed()
                        .thenComparing(Committed::groupId)
                        .thenComparing(Committed::topic)
                        .thenComparing(Committed::partition);
        this.lagging = new First<>(listed, byLag);
        this.doubted = new First<>(listed, byLag);
        this.nearRetention =
                new First<>(
                        measured,
                        Comparator.comparingDouble(Committed::unreadPart)
                                .reversed()
                                .thenComparing(byLag));
        this.expired =
                new First<>(
                        listed,
                        Comparator.comparingLong(GroupMetricsSource.Expired::records)
                                .reversed()
                                .thenComparing(GroupMetricsSource.Expired::groupId));
    }

    /** Returns each partition that counts for any group once. */
    static List<PartitionId> partitionsOf(List<CoordinatorState> states) {
        Map<String, TopicImage> topics = new TreeMap<>();
        for (CoordinatorState state : states) {
            for (String groupId : state.table().groupIds()) {
                CoveredPartitions.of(state, groupId, _ -> true)
                        .topics()
                        .forEach(topic -> topics.put(topic.topic().name(), topic));
            }
        }
        return new CoveredPartitions(new ArrayList<>(topics.values())).stream().toList();
    }

    void add(CoordinatorState state) {
        for (String groupId : state.table().groupIds()) {
            groups += state.shownGroup(groupId).isPresent() ? 1 : 0;
            members += state.memberCount(groupId);
            long expiredRecords = 0;
            for (TopicImage topic : CoveredPartitions.of(state, groupId, _ -> true).topics()) {
                expiredRecords += add(state, groupId, topic);
            }
            if (state.table().claims(groupId).values().stream()
                    .anyMatch(GroupPartitionEntry::hasPosition)) {
                expired.offer(new GroupMetricsSource.Expired(groupId, expiredRecords));
            }
        }
    }

    /** Returns the number of records that were deleted before the group read them. */
    private long add(CoordinatorState state, String groupId, TopicImage topic) {
        long expiredRecords = 0;
        positions += topic.partitions().size();
        for (int number = 0; number < topic.partitions().size(); number++) {
            PartitionId partition = new PartitionId(topic.topic().topicId(), number);
            Optional<LogPosition> stored =
                    state.table()
                            .claim(groupId, partition)
                            .filter(GroupPartitionEntry::hasPosition)
                            .map(GroupPartitionEntry::position);
            long start = starts.getOrDefault(partition, 0L);
            expiredRecords += Math.max(0, start - stored.map(LogPosition::offset).orElse(start));
            Long end = ends.get(partition);
            if (end == null) {
                continue;
            }
            LogPosition position = stored.orElse(NONE);
            long unread = Math.max(0, end - Math.max(start, position.offset()));
            Committed committed =
                    new Committed(
                            groupId,
                            topic.topic().name(),
                            partition,
                            position,
                            unread,
                            (double) unread / Math.max(1, end - start));
            (isDoubted.test(committed.asked()) ? doubted : lagging).offer(committed);
            if (stored.isPresent()) {
                nearRetention.offer(committed);
            }
        }
        return expiredRecords;
    }

    int groups() {
        return groups;
    }

    int members() {
        return members;
    }

    int positions() {
        return positions;
    }

    /** Returns the positions among which those with the largest lag are. */
    List<Committed> lagging() {
        return Stream.concat(lagging.sorted().stream(), doubted.sorted().stream()).toList();
    }

    /** Returns the positions with the largest unread parts of their logs. */
    List<Committed> nearRetention() {
        return nearRetention.sorted();
    }

    List<GroupMetricsSource.Expired> expired() {
        return expired.sorted();
    }
}
