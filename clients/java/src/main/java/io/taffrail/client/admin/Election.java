// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.PartitionRef;
import java.util.List;
import java.util.OptionalInt;

/**
 * Request to elect partition leaders.
 *
 * @param partitions up to 10,000 partitions. If empty, leaders are elected in all partitions where
 *     that changes something; an unclean election needs partitions.
 * @param leaderId broker to elect, which needs {@code partitions}; empty elects the first eligible
 *     replica in assignment order. An unclean election needs it if the present leader lacks
 *     committed records that another replica has.
 */
public record Election(Type type, List<PartitionRef> partitions, OptionalInt leaderId) {
    public Election {
        partitions = List.copyOf(partitions);
    }

    /** Kinds of election. */
    public enum Type {
        /** Elects one of the in-sync replicas. No committed record is lost. */
        CLEAN,
        /**
         * Elects any live replica, if the partition has no leader or the leader lacks committed
         * records that another replica has. Committed records may be lost.
         */
        UNCLEAN
    }

    /** Returns a request that gives leadership back to the preferred leader of each partition. */
    public static Election ofPreferred(List<PartitionRef> partitions) {
        return new Election(Type.CLEAN, partitions, OptionalInt.empty());
    }
}
