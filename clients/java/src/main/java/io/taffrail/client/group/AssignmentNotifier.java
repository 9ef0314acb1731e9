// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import io.taffrail.client.AssignmentListener;
import io.taffrail.client.PartitionRef;
import io.taffrail.model.group.GrantedPosition;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;

/**
 * Applies a rebalance to what a group consumer fetches, and tells the application's {@link
 * AssignmentListener} which partitions were lost, revoked and assigned. It keeps both in step, so
 * that no record arrives before the listener could seek. For the thread that polls or closes the
 * consumer.
 */
record AssignmentNotifier(
        AssignmentListener listener,
        ReaderAssignment readerAssignment,
        MemberPositions positions,
        BooleanSupplier hasLeft) {
    /** Reads what is assigned now, and informs the application. */
    void follow(MemberPositions.Assignment now) {
        MemberAssignmentState.Change change = readerAssignment.follow(now);
        try {
            inform(change, now.revoked());
        } finally {
            if (!readerAssignment.unannounced().isEmpty()) {
                positions.lookAgain(); // so that no record comes before the listener's seek
            }
        }
    }

    private void inform(MemberAssignmentState.Change change, List<GrantedPosition> toRelease) {
        try {
            if (!change.lost().isEmpty()) {
                listener.onLost(change.lost());
            }
            if (!change.revoked().isEmpty()) {
                listener.onRevoked(change.revoked());
            }
        } finally {
            positions.announced(toRelease);
        }
        if (!readerAssignment.unannounced().isEmpty() && !hasLeft.getAsBoolean()) {
            listener.onAssigned(new LinkedHashSet<>(readerAssignment.unannounced()));
            readerAssignment.announced();
        }
    }

    /** Reports the losses since the last poll, for a consumer that ends. */
    void reportLosses() {
        Set<PartitionRef> lost = readerAssignment.lose(positions.takeLostAtEnd());
        if (!lost.isEmpty()) {
            listener.onLost(lost);
        }
    }

    /** Gives the application a chance to commit what it still owns before the consumer leaves. */
    void revokeAll() {
        Set<PartitionRef> partitions = new LinkedHashSet<>(readerAssignment.assigned());
        if (!partitions.isEmpty()) {
            listener.onRevoked(partitions);
        }
    }
}
