// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.hold;

import io.taffrail.api.internal.v1.PartitionHold;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Says up to which offset a partition may delete by age, given what the coordinators' queues and
 * groups still need (H1). Pure.
 */
public sealed interface RetentionHoldVerdict {
    /** Returns the offset from which age deletes nothing. */
    long heldOffset();

    /** Nobody needs what is too old. */
    record Free(long heldOffset) implements RetentionHoldVerdict {}

    /** A queue or a group needs some of it. */
    record Held(long heldOffset, String holder) implements RetentionHoldVerdict {}

    /** A coordinator has not answered, and one of its queues or groups may need all of it. */
    record Unknown() implements RetentionHoldVerdict {
        @Override
        public long heldOffset() {
            return 0;
        }
    }

    /**
     * Decides.
     *
     * @param expiredEnd offset below which everything was too old before the coordinators were
     *     asked
     * @param holds what they hold in the partition, or empty unless all have answered
     */
    static RetentionHoldVerdict of(long expiredEnd, Optional<List<PartitionHold>> holds) {
        if (holds.isEmpty()) {
            return new Unknown();
        }
        return holds.get().stream()
                .filter(hold -> hold.getOffset() < expiredEnd)
                .min(Comparator.comparingLong(PartitionHold::getOffset))
                .<RetentionHoldVerdict>map(first -> new Held(first.getOffset(), first.getHolder()))
                .orElse(new Free(expiredEnd));
    }
}
