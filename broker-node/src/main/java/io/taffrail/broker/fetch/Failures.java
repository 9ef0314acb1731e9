// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import com.google.rpc.Status;
import io.taffrail.broker.replication.FailedLog;
import io.taffrail.broker.replication.PartitionLeader;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.io.IOException;

/** Errors of reads, with their messages. */
final class Failures {
    /** Status of a slot that ended normally. */
    static final Status OK = Status.getDefaultInstance();

    private Failures() {}

    static LogFailure outOfRange(ReadableLog log, long offset) {
        PartitionLeader leader = log.leader();
        LogFailure failure =
                LogFailure.of(
                                LogError.OFFSET_OUT_OF_RANGE,
                                "%s has no offset %d: its log starts at %d and ends at %d"
                                        .formatted(
                                                leader.partition(),
                                                offset,
                                                leader.logStartOffset(),
                                                leader.logEndOffset()))
                        .with("log_start_offset", leader.logStartOffset());
        return log.visibility()
                .map(visible -> failure.with("high_watermark", visible.endOffset()))
                .orElse(failure);
    }

    static LogFailure corrupt(PartitionLeader leader, long offset) {
        return LogFailure.of(
                        LogError.CORRUPT_LOG,
                        "%s cannot be read at offset %d on this broker"
                                .formatted(leader.partition(), offset))
                .with("offset", offset);
    }

    /** Returns the error for a log file that could not be read. */
    static LogFailure unreadable(PartitionLeader leader, long offset, IOException cause) {
        return LogFailure.of(
                        FailedLog.ofReading(cause),
                        "%s cannot be read at offset %d on this broker: %s"
                                .formatted(leader.partition(), offset, cause.getMessage()))
                .with("offset", offset);
    }

    static LogFailure tooLarge(long offset, long bytes, int limitBytes) {
        return LogFailure.of(
                        LogError.BATCH_TOO_LARGE,
                        "the data at offset %d has %d bytes, but the client accepts at most %d"
                                .formatted(offset, bytes, limitBytes))
                .with("limit", limitBytes)
                .with("offset", offset)
                .with("size", bytes)
                .inField("open.max_message_bytes");
    }

    static LogFailure tooManyHeaders(long offset, int headers) {
        return LogFailure.of(
                        LogError.BATCH_TOO_LARGE,
                        "the record at offset %d has %d headers, too many to decode in this node's heap (-Xmx): fetch it with DELIVERY_BATCHES"
                                .formatted(offset, headers))
                .with("offset", offset);
    }

    static LogFailure highWatermarkUnknown(PartitionLeader leader) {
        return LogFailure.of(
                        LogError.LEADER_UNKNOWN,
                        "the leader of %s does not know its high watermark yet"
                                .formatted(leader.partition()))
                .with("leader_epoch", leader.leaderEpoch());
    }
}
