// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.kafka.cluster.Partition;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Partitions in which consumers have recently stopped at a batch that is too large. Thread-safe.
 */
public final class UnreadableBatches {
    static final String REMEDY =
            "A gateway needs a heap of 32 times the stored batch and 8 times the decompressed one, and a node with kafka.listen four times as much";

    /** Long enough for an alert, because Java's consumer ends at the error. */
    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final int MAX_PARTITIONS = 100;

    private record Stop(String why, long atNanos) {}

    private final Map<Partition, Stop> stops = new LinkedHashMap<>();

    synchronized void add(Partition partition, String why, long nowNanos) {
        if (count(nowNanos) < MAX_PARTITIONS || stops.containsKey(partition)) {
            stops.put(partition, new Stop(why, nowNanos));
        }
    }

    public synchronized int count(long nowNanos) {
        stops.values().removeIf(stop -> nowNanos - stop.atNanos >= KEPT_NANOS);
        return stops.size();
    }

    /**
     * Returns a notice that names the first of them. It leaves the cluster healthy, because a
     * client can cause it.
     */
    public synchronized Optional<HealthProblem> notice(int brokerId, long nowNanos) {
        int others = count(nowNanos) - 1;
        return stops.keySet().stream()
                .findFirst()
                .map(
                        first ->
                                HealthKind.KAFKA_BATCH_UNREADABLE.problem(
                                        "Kafka's consumers at broker %d cannot read %s-%d%s"
                                                .formatted(
                                                        brokerId,
                                                        first.topic(),
                                                        first.number(),
                                                        others == 0
                                                                ? ""
                                                                : " and " + others + " more"),
                                        stops.get(first).why + ". " + REMEDY));
    }
}
