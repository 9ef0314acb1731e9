// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.hold;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaEntry;
import io.taffrail.model.cluster.TopicEntry;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Tracks the partitions led by this broker that keep records beyond their retention (H3). A
 * partition that a work queue holds back grows without a limit. So it refuses records while the
 * disk of any of its replicas is nearly full, and leaves the remaining space to other topics.
 * Thread-safe.
 */
public final class HeldBackPartitions {
    private static final Duration LOOK_EVERY = Duration.ofSeconds(1);

    /** Time without answers that a failover of a coordinator explains. */
    private static final Duration PATIENCE = Duration.ofMinutes(1);

    private static final int MAX_NOTICES = 10;

    private final int brokerId;
    private final ClusterView cluster;
    private final BooleanSupplier isOwnDiskShort;
    private final Clock clock;
    private final Map<TopicPartition, String> queues = new ConcurrentHashMap<>();
    private final Map<TopicPartition, Long> unknownSinceNanos = new ConcurrentHashMap<>();
    private final Set<Integer> shortBrokers = ConcurrentHashMap.newKeySet();

    /** Way to the disks of other brokers. */
    public interface Disks {
        /** Completes with whether a broker's disk is short, or with empty if it does not answer. */
        CompletableFuture<Optional<Boolean>> isShort(BrokerEntry broker);
    }

    private record Cause(String topic, String queue) {}

    public HeldBackPartitions(
            int brokerId, ClusterView cluster, BooleanSupplier isOwnDiskShort, Clock clock) {
        this.brokerId = brokerId;
        this.cluster = cluster;
        this.isOwnDiskShort = isOwnDiskShort;
        this.clock = clock;
    }

    /** Begins to watch the disks of the followers, until the timer stops. */
    public void start(Disks disks, ScheduledExecutorService timer) {
        var _ =
                timer.scheduleWithFixedDelay(
                        () -> look(disks),
                        LOOK_EVERY.toMillis(),
                        LOOK_EVERY.toMillis(),
                        TimeUnit.MILLISECONDS);
    }

    void note(TopicPartition partition, RetentionHoldVerdict verdict) {
        if (verdict instanceof RetentionHoldVerdict.Unknown) {
            unknownSinceNanos.putIfAbsent(partition, clock.nanoTime());
        } else if (verdict instanceof RetentionHoldVerdict.Held held) {
            unknownSinceNanos.remove(partition);
            queues.put(partition, held.holder());
        } else {
            forget(partition);
        }
    }

    void forget(TopicPartition partition) {
        unknownSinceNanos.remove(partition);
        queues.remove(partition);
    }

    private void look(Disks disks) {
        queues.keySet().removeIf(partition -> entry(partition).isEmpty());
        unknownSinceNanos.keySet().removeIf(partition -> entry(partition).isEmpty());
        SortedSet<Integer> followers = new TreeSet<>();
        queues.keySet().forEach(partition -> followers.addAll(followersOf(partition).toList()));
        shortBrokers.retainAll(followers);
        for (int id : followers) {
            cluster.image().broker(id).ifPresent(broker -> ask(disks, broker));
        }
    }

    /** Lets a broker that is down count as having room, because it stores nothing meanwhile. */
    private void ask(Disks disks, BrokerEntry broker) {
        var _ =
                disks.isShort(broker)
                        .thenAccept(isShort -> {
                            if (isShort.orElse(false)) {
                                shortBrokers.add(broker.brokerId());
                            } else {
                                shortBrokers.remove(broker.brokerId());
                            }
                        });
    }

    /** Returns a partition if this broker leads it. */
    private Optional<PartitionEntry> entry(TopicPartition partition) {
        return cluster.image()
                .partition(partition.topicId(), partition.partition())
                .filter(entry -> entry.isLedBy(brokerId));
    }

    private Stream<Integer> followersOf(TopicPartition partition) {
        return entry(partition).stream()
                .flatMap(entry -> entry.replicas().stream())
                .map(ReplicaEntry::brokerId)
                .filter(id -> id != brokerId);
    }

    private Optional<Integer> shortBrokerOf(TopicPartition partition) {
        return isOwnDiskShort.getAsBoolean()
                ? Optional.of(brokerId)
                : followersOf(partition).filter(shortBrokers::contains).findFirst();
    }

    Optional<LogFailure> refusalOfAppend(TopicPartition partition) {
        if (queues.isEmpty() || !queues.containsKey(partition)) {
            return Optional.empty();
        }
        // Without the queue's name, which a producer may have no right to know
        String why =
                "%s takes no records, because the disk of broker %d is nearly full and a queue keeps retention from deleting old ones. 'taffrail cluster health' names the queue";
        return shortBrokerOf(partition)
                .map(id -> LogFailure.of(LogError.DISK_FULL, why.formatted(partition, id)));
    }

    /** Returns notices for the first topics that are held back, those that refuse records first. */
    public List<HealthProblem> notices() {
        Comparator<Cause> order = Comparator.comparing(Cause::topic).thenComparing(Cause::queue);
        SortedMap<Cause, Integer> refusing = new TreeMap<>(order);
        SortedSet<Cause> growing = new TreeSet<>(order);
        queues.forEach((partition, queue) -> {
            Cause cause = new Cause(partition.topic(), queue);
            shortBrokerOf(partition)
                    .ifPresentOrElse(
                            id -> refusing.merge(cause, id, Math::min), () -> growing.add(cause));
        });
        growing.removeAll(refusing.keySet());
        Stream<HealthProblem> held =
                Stream.concat(
                        refusing.entrySet().stream()
                                .map(each -> refuses(each.getKey(), each.getValue())),
                        growing.stream().map(HeldBackPartitions::grows));
        return Stream.concat(held.limit(MAX_NOTICES), waiting().stream()).toList();
    }

    private static HealthProblem grows(Cause cause) {
        return HealthKind.TOPIC_HELD_BACK.problem(
                "queue %s holds back topic %s".formatted(cause.queue, cause.topic),
                "Retention waits for its unfinished jobs or dead letters, so the topic grows. "
                        + remedy(cause));
    }

    private static HealthProblem refuses(Cause cause, int shortBroker) {
        return HealthKind.HELD_TOPIC_FULL.problem(
                "queue %s holds back topic %s, which refuses writes"
                        .formatted(cause.queue, cause.topic),
                "The disk of broker %d is nearly full. %s".formatted(shortBroker, remedy(cause)));
    }

    private static String remedy(Cause cause) {
        return "'taffrail queue tasks %s' lists what is unfinished. Run it, cancel or discard it, or delete the queue if nobody uses it"
                .formatted(cause.queue);
    }

    private Optional<HealthProblem> waiting() {
        long nowNanos = clock.nanoTime();
        long count =
                unknownSinceNanos.values().stream()
                        .filter(since -> nowNanos - since > PATIENCE.toNanos())
                        .count();
        return count == 0
                ? Optional.empty()
                : Optional.of(
                        HealthKind.RETENTION_WAITING.problem(
                                "broker %d keeps the old records of %d of its partitions, because it cannot ask whether a queue needs them"
                                        .formatted(brokerId, count),
                                "Retention by age continues when the controllers answer and all partitions of %s have a leader. Size limits and trims still work"
                                        .formatted(TopicEntry.GROUPS)));
    }
}
