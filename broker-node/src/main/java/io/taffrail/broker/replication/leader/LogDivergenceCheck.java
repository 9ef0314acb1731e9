// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.leader;

import io.taffrail.broker.replication.api.FollowerOpenOutcome;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.RestartPoint;
import io.taffrail.model.OffsetAndEpoch;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Compares a follower's log with its leader's by their leader epochs (P12, KIP-279). It tells
 * whether the follower can continue at its log end, must truncate, or must begin again.
 *
 * <p>Comparing log ends would be wrong, because two leaders can write different records at the same
 * offsets. But each epoch has one leader (I1), so two logs that have the same epoch at an offset
 * agree up to there (I2). If epoch 1 ends at 50 in the leader's log, and epoch 3 follows:
 *
 * <pre>
 * follower's last epoch  its log end  answer
 * 1                      40           continue at 40
 * 1                      60           diverged: epoch 1 ends at 50
 * 2                      45           diverged: epoch 1 ends at 50
 * </pre>
 *
 * <p>{@code FollowerState.truncationOffset} shows what the follower does with such an answer.
 */
final class LogDivergenceCheck {
    private LogDivergenceCheck() {}

    /**
     * Returns what the follower has to do first, or empty if the logs agree up to the follower's
     * end.
     *
     * @param overtaken whether the follower cannot continue its log (P16, P22)
     */
    static Optional<FollowerOpenOutcome> of(
            PartitionLog log, FollowerOpenRequest open, boolean overtaken) throws IOException {
        long end = open.logEndOffset();
        if (overtaken) {
            RestartPoint start = log.restartPoint();
            return hasBegunAt(start, open)
                    ? Optional.empty()
                    : Optional.of(new FollowerOpenOutcome.Restart(start));
        }
        if (open.lastEpoch().isEmpty()) { // the follower has no entry that could differ
            return end <= log.logEndOffset()
                    ? Optional.empty()
                    : Optional.of(new FollowerOpenOutcome.Restart(log.restartPoint()));
        }
        int asked = open.lastEpoch().getAsInt();
        Optional<OffsetAndEpoch> own = log.endOfEpoch(asked);
        if (own.isEmpty()) {
            return Optional.of(withoutCommonEpoch(log));
        }
        OffsetAndEpoch epochEnd = own.get();
        if (epochEnd.leaderEpoch() == asked && end <= epochEnd.offset()) {
            return Optional.empty();
        }
        return Optional.of(
                new FollowerOpenOutcome.Diverged(
                        OptionalInt.of(epochEnd.leaderEpoch()), epochEnd.offset()));
    }

    /**
     * Returns the answer for a follower whose last epoch is older than every epoch here. If older
     * epochs were deleted here with their entries, comparing epochs cannot show the follower where
     * to truncate, so it begins again.
     */
    private static FollowerOpenOutcome withoutCommonEpoch(PartitionLog log) throws IOException {
        return log.logStartOffset() > 0
                ? new FollowerOpenOutcome.Restart(log.restartPoint())
                : new FollowerOpenOutcome.Diverged(OptionalInt.empty(), 0);
    }

    /**
     * Returns whether the follower has already begun again at {@code start}. It has no entries, and
     * its log begins where the first readable entry does, which may be below the log start. It also
     * knows the tombstone horizon. Once it leads, it needs that horizon for followers that still
     * have the records which those tombstones deleted (P22).
     */
    private static boolean hasBegunAt(RestartPoint start, FollowerOpenRequest open) {
        return open.lastEpoch().isEmpty()
                && open.logEndOffset() == start.offset()
                && open.tombstoneHorizon() == start.tombstoneHorizon();
    }
}
