// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/** Topics that live as long as the cluster. */
enum AgeTopic {
    /** Records that expire. */
    EVENTS(4, 3, "delete"),
    /** Keys that are updated and deleted. */
    TABLE(2, 3, "compact"),
    /** The same with one replica, whose tombstones wait for no other. */
    LONE(1, 1, "compact"),
    /** Compacted topic that gets only new keys. */
    LEDGER(1, 3, "compact"),
    /** Keys that are updated and deleted, and that expire. */
    SESSIONS(1, 3, "compact,delete");

    static final int SEGMENT_BYTES = 8 << 10;

    // Operators change these three, but never to more.
    static final Duration RETENTION = Duration.ofDays(10);
    static final Duration SEGMENT_AGE = Duration.ofDays(3);
    static final Duration DELETE_RETENTION = Duration.ofDays(2);

    private final int partitions;
    private final int replicas;
    private final String policy;

    AgeTopic(int partitions, int replicas, String policy) {
        this.partitions = partitions;
        this.replicas = replicas;
        this.policy = policy;
    }

    int partitions() {
        return partitions;
    }

    int replicas() {
        return replicas;
    }

    boolean compacts() {
        return policy.contains("compact");
    }

    boolean expires() {
        return policy.contains("delete");
    }

    boolean changesKeys() {
        return compacts() && this != LEDGER;
    }

    Map<String, String> configs() {
        return new TreeMap<>(
                Map.of(
                        "cleanup.policy",
                        policy,
                        "segment.bytes",
                        "" + SEGMENT_BYTES,
                        "segment.ms",
                        "" + SEGMENT_AGE.toMillis(),
                        "retention.ms",
                        "" + RETENTION.toMillis(),
                        "delete.retention.ms",
                        "" + DELETE_RETENTION.toMillis()));
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT);
    }
}
