// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MoveHeadroom;
import java.util.Optional;

/**
 * Builds the health notice that reassignments are waiting, because a broker lacks the disk space to
 * copy its new replicas. Pure.
 */
public final class PausedReassignmentNotice {
    private PausedReassignmentNotice() {}

    /** Returns a notice if the broker has such replicas. */
    public static Optional<HealthProblem> notice(
            MetadataImage image, int brokerId, DirectoryReport.Directory disk) {
        if (disk.totalBytes() == 0
                || !MoveHeadroom.isReached(
                        disk.totalBytes(), disk.freeBytes() - disk.reserveBytes())) {
            return Optional.empty();
        }
        long paused =
                image.topicIdsByName().values().stream()
                        .flatMap(id -> image.topic(id).orElseThrow().partitions().stream())
                        .filter(each ->
                                each.adding().contains(brokerId) && !each.isr().contains(brokerId))
                        .count();
        if (paused == 0) {
            return Optional.empty();
        }
        return Optional.of(
                HealthKind.COPIES_PAUSED.problem(
                        "broker %d lacks the disk space to copy %d new replica%s"
                                .formatted(brokerId, paused, paused == 1 ? "" : "s"),
                        "the reassignments wait. Free some space there, or run 'taffrail cluster reassign' with --to or --cancel"));
    }
}
