// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import java.util.Map;

/**
 * Settings of the tiered topics in a simulated cluster.
 *
 * @param retention limit of the main topic's whole log
 * @param lossy whether unclean elections and faults may lose acknowledged records
 * @param ending last part of the run, after the cluster has settled
 */
public record TierOptions(Retention retention, boolean lossy, Ending ending, TierBug bug) {
    static final long RETENTION_BYTES = 8 << 10;
    static final long RETENTION_MS = 6_000;

    /** Options without retention, losses and bugs. */
    public static final TierOptions PLAIN =
            new TierOptions(Retention.UNLIMITED, false, Ending.DELETION, TierBug.NONE);

    enum Retention {
        UNLIMITED,
        BYTES,
        AGE
    }

    enum Ending {
        /** The topic is deleted while a PUT is in flight (S7). */
        DELETION,
        /** All nodes lose their disks, and a new cluster restores the topics (S14). */
        RESTORE,
        /** The cluster is recovered from an old state of one controller (S16). */
        RECOVERY
    }

    /** Returns the settings of all tiered topics. */
    public Map<String, String> configs() {
        return Map.of(
                "remote.storage.enable",
                "true",
                "segment.bytes",
                "1024",
                "segment.ms",
                "1500",
                "local.retention.ms",
                "2000",
                "local.retention.bytes",
                "3072",
                "unclean.leader.election.enable",
                "" + lossy);
    }

    /** Returns the further settings of the main topic. */
    public Map<String, String> limits() {
        return switch (retention) {
            case UNLIMITED -> Map.of();
            case BYTES -> Map.of("retention.bytes", "" + RETENTION_BYTES);
            case AGE -> Map.of("retention.ms", "" + RETENTION_MS);
        };
    }
}
