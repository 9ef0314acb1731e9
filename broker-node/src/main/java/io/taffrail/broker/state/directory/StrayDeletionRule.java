// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.Optional;

/**
 * Decides when a broker deletes a stray, which is a log that the metadata no longer assigns to it
 * (P4). Pure.
 *
 * @param brokerEpoch registration of this process; an image without it may be older than the logs
 * @param lacksRoom whether the disk has reached its reserve, and so refuses appends
 */
public record StrayDeletionRule(
        MetadataImage image, int brokerId, long brokerEpoch, boolean lacksRoom) {
    private static final Duration KEPT_FOR = Duration.ofHours(1);

    /** Returns whether to delete a stray now. */
    public boolean deletes(StrayLog stray) {
        return (stray.age().compareTo(KEPT_FOR) >= 0 && (lacksRoom || !mayBeNeeded(stray)))
                || (isCurrent() && stray.partition().filter(this::isDispensable).isPresent());
    }

    /** Returns whether it may be the last whole copy of a partition that still exists. */
    private boolean mayBeNeeded(StrayLog stray) {
        return stray.partition()
                .flatMap(partition -> image.partition(partition.topicId(), partition.partition()))
                .filter(entry -> !hasSoundLeader(entry))
                .isPresent();
    }

    private static boolean hasSoundLeader(PartitionEntry entry) {
        return entry.leader().isPresent() && !entry.hasDamagedLeader();
    }

    private boolean isCurrent() {
        return image.broker(brokerId)
                .filter(self -> self.brokerEpoch() == brokerEpoch && !self.fenced())
                .isPresent();
    }

    private boolean isDispensable(TopicPartition partition) {
        Optional<PartitionEntry> entry =
                image.partition(partition.topicId(), partition.partition());
        // An unknown topic was most likely deleted. But controllers that were restored from a
        // backup do not know it either, and then the operator needs time to save its logs.
        return entry.map(this::isSafeElsewhere).orElse(lacksRoom);
    }

    private boolean isSafeElsewhere(PartitionEntry entry) {
        return entry.replicaOn(brokerId).isEmpty()
                && hasSoundLeader(entry)
                && entry.loss().isEmpty()
                && (lacksRoom || !entry.isUnderMinIsr());
    }
}
