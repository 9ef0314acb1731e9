// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MoveHeadroom;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Holds the measured sizes of partitions and disks, which the choice of replica moves needs and the
 * metadata lacks. What could not be measured is absent.
 *
 * @param partitions bytes of the leader's log, by topic and partition
 * @param disks disks by broker id
 */
public record MeasuredSizes(Map<TopicId, Map<Integer, Long>> partitions, Map<Integer, Disk> disks) {
    /** No measurements. The plan then only counts replicas. */
    public static final MeasuredSizes NONE = new MeasuredSizes(Map.of(), Map.of());

    /**
     * Space of a broker.
     *
     * @param usableBytes free space above the reserve; negative if the broker is full
     * @param incomingBytes what moves in progress still have to copy to it
     */
    public record Disk(long totalBytes, long usableBytes, long incomingBytes) {
        /** Share that a plan leaves free. The alert for a nearly full disk fires at 10 %. */
        private static final double KEPT_FREE = 0.15;

        public Disk(long totalBytes, long usableBytes) {
            this(totalBytes, usableBytes, 0);
        }

        /** Returns how much more fits at all, for replicas that have no better place. */
        long limitBytes() {
            return MoveHeadroom.limitBytes(totalBytes, usableBytes, incomingBytes);
        }

        /**
         * Returns how much a plan may add. A thousandth fits unless copies pause, so that tiny
         * partitions are spread.
         */
        long roomBytes() {
            return pausesCopies() ? 0 : Math.max(spareBytes(), usableBytes / 1000);
        }

        boolean pausesCopies() {
            return MoveHeadroom.isReached(totalBytes, usableBytes);
        }

        /** Returns the space beyond that which should stay free. Negative if some is lacking. */
        long spareBytes() {
            return (long) (usableBytes - KEPT_FREE * totalBytes);
        }
    }

    /** Returns the brokers whose copies of a moving partition wait for disk space. */
    public List<Integer> pausedCopies(PartitionEntry partition) {
        return partition.adding().stream()
                .filter(id -> !partition.isr().contains(id))
                .filter(id -> disks.containsKey(id) && disks.get(id).pausesCopies())
                .toList();
    }

    public OptionalLong of(PartitionEntry partition) {
        Long bytes =
                partitions.getOrDefault(partition.topicId(), Map.of()).get(partition.partition());
        return bytes == null ? OptionalLong.empty() : OptionalLong.of(bytes);
    }
}
