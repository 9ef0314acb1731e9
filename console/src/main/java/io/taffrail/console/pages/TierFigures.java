// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.pages;

import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.PartitionTier;
import java.util.Comparator;
import java.util.List;

/**
 * Formats two figures of tiered storage for a page: the size of some partitions in the object
 * store, and their longest upload lag.
 */
public record TierFigures(String remoteSize, String uploadLag) {
    /** Returns the figures, with a sign if some leaders have not answered. */
    public static TierFigures of(List<PartitionDescription> partitions) {
        List<PartitionTier> tiers =
                partitions.stream().flatMap(each -> each.tier().stream()).toList();
        if (tiers.isEmpty()) {
            return new TierFigures(ConsoleFormat.UNKNOWN, ConsoleFormat.UNKNOWN);
        }
        String sign = tiers.size() < partitions.size() ? "≥ " : "";
        return new TierFigures(
                sign
                        + ConsoleFormat.bytes(
                                (double)
                                        tiers.stream().mapToLong(PartitionTier::remoteBytes).sum()),
                sign
                        + ConsoleFormat.duration(
                                tiers.stream()
                                        .map(PartitionTier::uploadLag)
                                        .max(Comparator.naturalOrder())
                                        .orElseThrow()));
    }
}
