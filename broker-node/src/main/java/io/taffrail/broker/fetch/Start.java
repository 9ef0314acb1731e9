// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import io.taffrail.broker.replication.PartitionLeader;
import io.taffrail.logstore.TimedOffset;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.OffsetAndEpoch;
import java.io.IOException;
import java.util.Optional;

/** Result of looking for a {@link StartPoint} in the current log. */
sealed interface Start {
    /** Offset where reading begins. */
    record At(long offset) implements Start {}

    /**
     * The leader cannot decide yet. It does not know its high watermark (P13), or whether its log
     * has all committed records (I6).
     */
    record NotYet() implements Start {}

    /** The log does not contain the start point. */
    record Refused(LogFailure failure) implements Start {}

    static Start find(ReadableLog log, StartPoint point) {
        PartitionLeader leader = log.leader();
        if (point instanceof StartPoint.Earliest) {
            return new At(leader.logStartOffset());
        }
        if (point instanceof StartPoint.AtOffset at) {
            return atOffset(log, at);
        }
        Optional<Visibility> visible = log.visibility();
        if (visible.isEmpty()) {
            return new NotYet();
        }
        if (point instanceof StartPoint.BeforeLatest before) {
            long wanted = visible.get().endOffset() - before.records(); // neither is negative
            return new At(Math.max(wanted, leader.logStartOffset()));
        }
        return atTime(leader, (StartPoint.AtTime) point, visible.get());
    }

    private static Start atOffset(ReadableLog log, StartPoint.AtOffset at) {
        PartitionLeader leader = log.leader();
        if (at.offset() < leader.logStartOffset()) {
            return new Refused(Failures.outOfRange(log, at.offset()));
        }
        Optional<LogFailure> truncated = truncatedBelow(leader, at);
        if (truncated.isPresent()) {
            return leader.mayLackEntriesOf(at.leaderEpoch().getAsInt())
                    ? new NotYet()
                    : new Refused(truncated.get());
        }
        return at.offset() > leader.logEndOffset()
                ? new Refused(Failures.outOfRange(log, at.offset()))
                : new At(at.offset());
    }

    /** Returns an error if the log was truncated below the client's offset (KIP-320). */
    private static Optional<LogFailure> truncatedBelow(
            PartitionLeader leader, StartPoint.AtOffset at) {
        if (at.leaderEpoch().isEmpty()) {
            return Optional.empty();
        }
        int epoch = at.leaderEpoch().getAsInt();
        Optional<OffsetAndEpoch> end = leader.endOfEpoch(epoch);
        // Without an epoch that old, the log begins after the client's epoch, and the client may
        // still be able to continue from here.
        long endOffset = end.map(OffsetAndEpoch::offset).orElse(leader.logStartOffset());
        if (at.offset() <= endOffset) {
            return Optional.empty();
        }
        LogFailure failure =
                LogFailure.of(
                                LogError.LOG_TRUNCATED,
                                ("the log of %s was truncated: leader epoch %d ends at offset %d,"
                                                + " but the client has read up to offset %d")
                                        .formatted(
                                                leader.partition(), epoch, endOffset, at.offset()))
                        .with("diverging_offset", endOffset);
        return Optional.of(
                end.isPresent()
                        ? failure.with("diverging_epoch", end.get().leaderEpoch())
                        : failure);
    }

    private static Start atTime(
            PartitionLeader leader, StartPoint.AtTime time, Visibility visible) {
        try {
            Optional<TimedOffset> found = leader.offsetOfTime(time.timestampMs(), visible);
            return new At(found.map(TimedOffset::offset).orElse(visible.endOffset()));
        } catch (IOException e) {
            return new Refused(
                    leader.ended()
                            .orElseGet(
                                    () -> Failures.unreadable(leader, leader.logStartOffset(), e)));
        }
    }
}
