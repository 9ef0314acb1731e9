// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.storage;

import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.Optional;

/**
 * Rule for when a broker deletes a stray (P4). Pure.
 *
 * @param brokerEpoch registration of this process; an image without it may be older than the logs
 * @param lacksRoom whether the disk has reached its reserve, and so refuses appends
 */
public record StrayRule(MetadataImage image, int brokerId, long brokerEpoch, boolean lacksRoom) {
    private static final Duration KEPT_AT_MOST = Duration.ofHours(1);

    /** Returns whether to delete a stray now. */
    public boolean deletes(Stray stray) {
        return stray.age().compareTo(KEPT_AT_MOST) >= 0
                || (isCurrent() && stray.partition().filter(this::isDispensable).isPresent());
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
                && entry.leader().isPresent()
                && !entry.hasDamagedLeader()
                && entry.loss().isEmpty()
                && (lacksRoom || !entry.isUnderMinIsr());
    }
}
