// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.hold;

import io.taffrail.logstore.RetentionClock;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicPartition;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Measures how long each partition of this running broker was unreadable, so that this time does
 * not count towards retention. When such an outage ends, the {@link RetentionClock} leaves it out
 * like a downtime (P16). The clock does not stand still meanwhile, because one dead partition must
 * not stop retention in all others. Thread-safe.
 */
public final class ClusterOutageTracker {
    private static final Duration TOLERANCE = Duration.ofMillis(RetentionClock.TOLERANCE_MS);

    private final RetentionClock retention;
    private final Clock clock;
    private Map<TopicPartition, Duration> open = Map.of(); // what is not left out yet
    private long lookedNanos;
    private volatile Set<TopicPartition> unsettled = Set.of();

    public ClusterOutageTracker(RetentionClock retention, Clock clock) {
        this.retention = retention;
        this.clock = clock;
    }

    /**
     * Notes the present state. Call this every few seconds.
     *
     * @param unreadable partitions of this broker that nobody can read now
     * @param isHere whether this broker still has a partition. If not, its outage delays nothing
     */
    public synchronized void look(
            Set<TopicPartition> unreadable, Predicate<TopicPartition> isHere) {
        long nowNanos = clock.nanoTime();
        Duration passed = Duration.ofNanos(nowNanos - lookedNanos);
        lookedNanos = nowNanos;
        Duration ended =
                longest(
                        longOnes()
                                .filter(each -> !unreadable.contains(each) && isHere.test(each))
                                .map(open::get));
        Map<TopicPartition, Duration> next = new HashMap<>();
        for (TopicPartition partition : unreadable) {
            // Time that two outages share is left out once.
            Duration before = open.get(partition);
            Duration length = before == null ? Duration.ZERO : before.minus(ended).plus(passed);
            next.put(partition, length.isNegative() ? Duration.ZERO : length);
        }
        retention.leaveOut(ended, longest(next.values().stream()));
        // They stay for one more look, because a leader may have read the clock just before.
        Stream<TopicPartition> former = longOnes().toList().stream();
        open = next;
        unsettled = Stream.concat(former, longOnes()).collect(Collectors.toSet());
    }

    private Stream<TopicPartition> longOnes() {
        return open.keySet().stream().filter(each -> open.get(each).compareTo(TOLERANCE) > 0);
    }

    private static Duration longest(Stream<Duration> lengths) {
        return lengths.max(Duration::compareTo).orElse(Duration.ZERO);
    }

    /** Returns whether ages in a partition may still include an outage, so that nothing may go. */
    boolean isUnsettled(TopicPartition partition) {
        return unsettled.contains(partition);
    }
}
