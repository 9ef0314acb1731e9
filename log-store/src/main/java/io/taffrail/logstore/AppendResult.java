// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.producer.SequenceCheck;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.Map;
import java.util.Optional;

/**
 * Result of appending one batch. An appended batch is durable only once the future of {@link
 * PartitionLog#whenDurable} completes.
 */
public sealed interface AppendResult {
    /** The batch was appended. */
    record Appended(long baseOffset, long lastOffset, long appendTimeMs) implements AppendResult {
        /** Returns the offset to wait for, which is one past the last offset of the batch. */
        public long endOffset() {
            return lastOffset + 1;
        }
    }

    /**
     * The batch's records were stored before. {@code stored} says where, if it is among the last 32
     * batches of its producer (P23).
     */
    record Duplicate(Optional<SequenceCheck.Stored> stored) implements AppendResult {}

    /** The batch was not appended. */
    record Rejected(LogFailure failure) implements AppendResult {
        /**
         * Creates a result from the parts of a failure.
         *
         * @param metadata values for the keys in {@link LogError#metadataKeys}
         * @param field field of the batch that is invalid, if there is one
         */
        public Rejected(
                LogError error,
                String message,
                Map<String, String> metadata,
                Optional<String> field) {
            this(
                    new LogFailure(
                            error, message, metadata, field, LogFailure.usualRetryDelay(error)));
        }

        public LogError error() {
            return failure.error();
        }

        public String message() {
            return failure.message();
        }

        public Map<String, String> metadata() {
            return failure.metadata();
        }

        public Optional<String> field() {
            return failure.field();
        }
    }
}
