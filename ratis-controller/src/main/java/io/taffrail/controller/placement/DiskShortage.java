// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** Explanation for an operator why new replicas have found no disk. Pure. */
public final class DiskShortage {
    private static final int NAMED_BROKERS = 10;

    private DiskShortage() {}

    /**
     * Names the brokers that could copy some of these partitions if they had the space. Returns
     * empty if there are none.
     */
    public static Optional<String> of(
            MetadataImage image, MeasuredSizes sizes, List<PartitionEntry> partitions) {
        List<String> brokers =
                image.brokers().stream()
                        .filter(broker -> broker.active() && !broker.decommissioning())
                        .flatMap(broker -> describe(broker, sizes, partitions).stream())
                        .limit(NAMED_BROKERS)
                        .toList();
        return brokers.isEmpty() ? Optional.empty() : Optional.of(String.join(", ", brokers));
    }

    private static Optional<String> describe(
            BrokerEntry broker, MeasuredSizes sizes, List<PartitionEntry> partitions) {
        int id = broker.brokerId();
        List<PartitionEntry> lacking =
                partitions.stream()
                        .filter(each ->
                                each.replicaOn(id).isEmpty()
                                        || sizes.pausedCopies(each).contains(id))
                        .toList();
        MeasuredSizes.Disk disk = sizes.disks().get(id);
        if (lacking.isEmpty() || disk == null) {
            return Optional.empty();
        }
        long needed = lacking.stream().mapToLong(each -> sizes.of(each).orElse(0)).sum();
        if (needed <= disk.limitBytes() && !disk.pausesCopies()) {
            return Optional.empty();
        }
        return Optional.of(
                "the disk of broker %d has room for %s of %s"
                        .formatted(id, megabytes(disk.limitBytes()), megabytes(needed)));
    }

    private static String megabytes(long bytes) {
        return String.format(Locale.ROOT, "%,.1f MB", bytes / 1e6);
    }
}
