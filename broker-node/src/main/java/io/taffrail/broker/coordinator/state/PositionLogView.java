// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.LogPosition;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Holds what a partition's leader has reported about its log around one position of a consumer
 * group. Its methods tell whether the position fits that log, and how to correct it if not (G16).
 *
 * @param leaderEpoch present epoch of the partition
 * @param epochBefore epoch of the record before the position, if the log has it
 * @param maxEpoch highest epoch that the next record has, or can get
 */
public record PositionLogView(
        long logStartOffset,
        long highWatermark,
        int leaderEpoch,
        OptionalInt epochBefore,
        int maxEpoch) {

    /** Returns whether a reader of this log cannot have arrived at the position. */
    public boolean contradicts(LogPosition position) {
        return position.offset() > highWatermark || hasWrongEpoch(position);
    }

    /**
     * Detects an epoch above that of the next record, which would make the next commits count as
     * older (G8).
     */
    private boolean hasWrongEpoch(LogPosition position) {
        int epoch = position.leaderEpoch().orElse(0);
        return epoch < 0 || epoch > maxEpoch;
    }

    /** Returns why a client may not store the position, if it may not. */
    public Optional<LogFailure> refusal(LogPosition position) {
        return position.offset() > highWatermark
                ? Optional.of(outOfRange(logStartOffset, highWatermark))
                : unknownEpoch(position, leaderEpoch);
    }

    /** Returns the failure for a position whose epoch is above that of its partition. */
    public static Optional<LogFailure> unknownEpoch(LogPosition position, int leaderEpoch) {
        int epoch = position.leaderEpoch().orElse(0);
        if (epoch > leaderEpoch) {
            return Optional.of(
                    LogFailure.of(
                                    LogError.STALE_EPOCH,
                                    ("the position has leader epoch %d, but the partition is in epoch %d:"
                                                    + " send the epoch of the last processed record, or none")
                                            .formatted(epoch, leaderEpoch))
                            .with("current_epoch", leaderEpoch));
        }
        return Optional.empty();
    }

    /** Returns the failure for an offset that a log does not contain. */
    public static LogFailure outOfRange(long logStartOffset, long highWatermark) {
        return LogFailure.of(
                        LogError.OFFSET_OUT_OF_RANGE,
                        "the log has the offsets %d to %d".formatted(logStartOffset, highWatermark))
                .with("log_start_offset", logStartOffset)
                .with("high_watermark", highWatermark);
    }

    /**
     * Returns a position within the log with the log's epoch, unless its own is possible. A lower
     * one stays, because it lets the reader detect a truncation.
     */
    public LogPosition withEpoch(LogPosition position) {
        return position.leaderEpoch().isEmpty() || hasWrongEpoch(position)
                ? new LogPosition(position.offset(), epochBefore)
                : position;
    }

    /**
     * Returns the position that must replace a stored one, or the stored one if it is right.
     *
     * @param earlier position that the group had before, if it is known
     */
    public LogPosition corrected(LogPosition stored, Optional<LogPosition> earlier) {
        if (stored.offset() <= highWatermark) {
            return withEpoch(stored);
        }
        if (isOfFormerEpoch(stored)) {
            return stored; // the leader shows the reader where the logs diverge (G9)
        }
        return earlier.filter(position -> position.offset() <= highWatermark)
                .orElseGet(() -> new LogPosition(logStartOffset, OptionalInt.empty()));
    }

    private boolean isOfFormerEpoch(LogPosition position) {
        int epoch = position.leaderEpoch().orElse(leaderEpoch);
        return epoch >= 0 && epoch < leaderEpoch;
    }
}
