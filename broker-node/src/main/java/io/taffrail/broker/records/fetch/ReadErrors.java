// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import com.google.rpc.Status;
import io.taffrail.broker.replication.api.FailedLogErrors;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import java.io.IOException;

/**
 * Creates the errors, with their messages, that clients get when they read a partition or list its
 * offsets.
 */
final class ReadErrors {
    /** Status of a slot that ended normally. */
    static final Status OK = Status.getDefaultInstance();

    private ReadErrors() {}

    static LogFailure corrupt(TopicPartition partition, long offset) {
        return LogFailure.of(
                        LogError.CORRUPT_LOG,
                        "%s cannot be read at offset %d on this broker"
                                .formatted(partition, offset))
                .with("offset", offset);
    }

    /** Returns the error for damage that the next leader will not have. Clients retry it. */
    static LogFailure awaitsSoundLeader(LogFailure damage) {
        return LogFailure.of(
                LogError.LEADER_UNKNOWN,
                damage.message() + ". Its log is damaged, and another replica takes over: retry");
    }

    /** Returns the error for a log file that could not be read. */
    static LogFailure unreadable(TopicPartition partition, long offset, IOException cause) {
        return LogFailure.of(
                        FailedLogErrors.ofReading(cause),
                        "%s cannot be read at offset %d on this broker: %s"
                                .formatted(partition, offset, cause.getMessage()))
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

    static LogFailure highWatermarkUnknown(ReadableLog log) {
        return LogFailure.of(
                        LogError.LEADER_UNKNOWN,
                        "the leader of %s does not know its high watermark yet"
                                .formatted(log.partition()))
                .with("leader_epoch", log.leaderEpoch());
    }

    static LogFailure unconfirmedLeader(ReadableLog log) {
        return LogFailure.of(
                        LogError.LEADER_UNKNOWN,
                        ("the end of %s is unknown: neither its replicas nor a controller confirm"
                                        + " its leader. Try another broker, or start the nodes that are down")
                                .formatted(log.partition()))
                .with("leader_epoch", log.leaderEpoch());
    }
}
