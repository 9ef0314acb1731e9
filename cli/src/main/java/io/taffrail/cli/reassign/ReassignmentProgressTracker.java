// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.ProgressBar;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.admin.ReassignmentStatus;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Computes the overall progress of partition reassignments for a command that waits, including
 * those that have finished meanwhile. If a leader does not report bytes, its reassignment counts as
 * 0 % until it is finished.
 */
final class ReassignmentProgressTracker {
    private static final int LOOKS_UNTIL_STALLED = 30;

    private final Map<PartitionRef, ReassignmentStatus> seen = new LinkedHashMap<>();
    private List<ReassignmentStatus> underWay = List.of();
    private int looksWithoutProgress;

    /**
     * Updates the progress with the reassignments that are in progress. New ones are included from
     * now on.
     */
    void update(List<ReassignmentStatus> now) {
        looksWithoutProgress = copied(now).equals(copied(underWay)) ? looksWithoutProgress + 1 : 0;
        underWay = now;
        now.forEach(status -> seen.put(status.partition(), status));
    }

    private static List<OptionalLong> copied(List<ReassignmentStatus> moves) {
        return moves.stream().map(ReassignmentStatus::copiedBytes).toList();
    }

    /**
     * Returns true once for each longer time in which nothing is copied and no reassignment ends.
     */
    boolean hasJustStalled() {
        return looksWithoutProgress == LOOKS_UNTIL_STALLED;
    }

    boolean isDone() {
        return underWay.isEmpty();
    }

    /** Returns the last known state of each reassignment. */
    List<ReassignmentStatus> lastSeen() {
        return List.copyOf(seen.values());
    }

    int total() {
        return seen.size();
    }

    /** Returns the progress from 0 to 1. */
    double fraction() {
        if (seen.isEmpty()) {
            return 1;
        }
        double done = seen.size() - underWay.size();
        for (ReassignmentStatus status : underWay) {
            done += fractionOf(status);
        }
        return done / seen.size();
    }

    private static double fractionOf(ReassignmentStatus status) {
        double copied = status.copiedBytes().orElse(0);
        double all = copied + status.remainingBytes().orElse(0);
        return all == 0 ? 0 : copied / all;
    }

    /** Returns the progress as one line. */
    String text() {
        long toGo = underWay.stream().mapToLong(s -> s.remainingBytes().orElse(0)).sum();
        return "%s, %d of %d reassignments done%s"
                .formatted(
                        ProgressBar.of(fraction()),
                        seen.size() - underWay.size(),
                        seen.size(),
                        toGo > 0 ? ", " + ProgressBar.bytes(toGo) + " to copy" : "");
    }
}
