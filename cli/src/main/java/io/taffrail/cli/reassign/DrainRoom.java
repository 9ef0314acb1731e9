// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.ProgressBar;
import io.taffrail.client.admin.DirectoryDescription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Warnings about brokers that a decommissioning may fill, because it counts replicas and not bytes.
 * Pure.
 */
final class DrainRoom {
    private DrainRoom() {}

    /**
     * Returns a warning for each broker without room for twice its share, since partitions differ
     * in size.
     *
     * @param disks those of the leaving broker and of its possible successors, by broker id
     */
    static List<String> warnings(int leaving, Map<Integer, DirectoryDescription> disks) {
        if (!disks.containsKey(leaving) || disks.size() == 1) {
            return List.of();
        }
        long bytes = disks.get(leaving).logBytes();
        long needed = Math.min(bytes, 2 * bytes / (disks.size() - 1));
        List<String> warnings = new ArrayList<>();
        disks.forEach(
                (id, disk) -> {
                    long room = Math.max(0, disk.freeBytes() - disk.reserveBytes());
                    if (id != leaving && disk.totalBytes() > 0 && room < needed) {
                        warnings.add(
                                "broker %d has room for %s, but may get up to %s and then refuse writes. To avoid that, use --cancel, and move large partitions first with 'taffrail cluster reassign --to'"
                                        .formatted(
                                                id,
                                                ProgressBar.bytes(room),
                                                ProgressBar.bytes(bytes)));
                    }
                });
        return warnings;
    }
}
