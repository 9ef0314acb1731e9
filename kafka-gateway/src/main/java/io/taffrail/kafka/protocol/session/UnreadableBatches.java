// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import io.taffrail.kafka.cluster.KafkaPartition;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Remembers for five minutes the partitions in which Kafka's consumers have stopped at a batch that
 * is too large for the gateway's heap, so that the cluster's health can report them. Thread-safe.
 */
public final class UnreadableBatches {
    public static final String REMEDY =
            "A gateway needs a heap of 32 times the stored batch and 8 times the decompressed one, and a node with kafka.listen four times as much";

    /** Long enough for an alert, because Java's consumer ends at the error. */
    private static final long KEPT_NANOS = TimeUnit.MINUTES.toNanos(5);

    private static final int MAX_PARTITIONS = 100;

    private record Stop(String why, long atNanos) {}

    private final Map<KafkaPartition, Stop> stops = new LinkedHashMap<>();

    public synchronized void add(KafkaPartition partition, String why, long nowNanos) {
        if (count(nowNanos) < MAX_PARTITIONS || stops.containsKey(partition)) {
            stops.put(partition, new Stop(why, nowNanos));
        }
    }

    public synchronized int count(long nowNanos) {
        stops.values().removeIf(stop -> nowNanos - stop.atNanos >= KEPT_NANOS);
        return stops.size();
    }

    /** Text of a notice for the cluster's health. */
    public record Notice(String summary, String advice) {}

    /**
     * Returns a notice that names the first of them. It leaves the cluster healthy, because a
     * client can cause it.
     */
    public synchronized Optional<Notice> notice(int brokerId, long nowNanos) {
        int count = count(nowNanos);
        if (count == 0) {
            return Optional.empty();
        }
        KafkaPartition first = stops.keySet().iterator().next();
        String others = count == 1 ? "" : " and " + (count - 1) + " more";
        String summary =
                "Kafka's consumers at broker %d cannot read %s-%d%s"
                        .formatted(brokerId, first.topic(), first.number(), others);
        return Optional.of(new Notice(summary, stops.get(first).why + ". " + REMEDY));
    }
}
