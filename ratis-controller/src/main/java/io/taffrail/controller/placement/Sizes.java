// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Measurements that a balance plan needs and the metadata lacks. What could not be measured is
 * absent.
 *
 * @param partitions bytes of the leader's log, by topic and partition
 * @param disks disks by broker id
 */
public record Sizes(Map<TopicId, Map<Integer, Long>> partitions, Map<Integer, Disk> disks) {
    /**
     * No measurements, as from a broker of an earlier version. The plan then only counts replicas.
     */
    public static final Sizes NONE = new Sizes(Map.of(), Map.of());

    /**
     * Space of a broker.
     *
     * @param usableBytes free space above the reserve; negative if the broker is full
     */
    public record Disk(long totalBytes, long usableBytes) {
        /** Share that a plan leaves free. The alert for a nearly full disk fires at 10 %. */
        private static final double KEPT_FREE = 0.15;

        /**
         * Returns how much a plan may add. A thousandth always fits, so that tiny partitions are
         * spread.
         */
        long roomBytes() {
            return Math.max(0, Math.max(spareBytes(), usableBytes / 1000));
        }

        /** Returns the space beyond that which should stay free. Negative if some is lacking. */
        long spareBytes() {
            return (long) (usableBytes - KEPT_FREE * totalBytes);
        }
    }

    OptionalLong of(PartitionEntry partition) {
        Long bytes =
                partitions.getOrDefault(partition.topicId(), Map.of()).get(partition.partition());
        return bytes == null ? OptionalLong.empty() : OptionalLong.of(bytes);
    }
}
