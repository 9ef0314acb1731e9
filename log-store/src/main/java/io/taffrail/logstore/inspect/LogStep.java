// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.inspect;

import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;
import java.util.OptionalLong;

/**
 * Describes what {@code LogWalk} found next in a log's files: the start of a segment, a valid
 * batch, damaged bytes, or a segment that does not continue the one before.
 */
public sealed interface LogStep {
    /** Returns the file that this step is about. */
    SegmentFile segment();

    /** The walk enters a file. */
    record SegmentBegins(SegmentFile segment) implements LogStep {}

    /**
     * Valid entry: both checksums are right, and its offsets and epoch continue the log.
     *
     * @param buffer buffer with the entry at index {@code at}; valid until the next step
     * @param position position of the entry in the file
     */
    record Entry(SegmentFile segment, ByteBuffer buffer, int at, long position) implements LogStep {
        public int bytes() {
            return RecordBatchLayout.entryBytes(buffer, at);
        }

        public long baseOffset() {
            return RecordBatchLayout.baseOffset(buffer, at);
        }

        public long endOffset() {
            return RecordBatchLayout.endOffset(buffer, at);
        }
    }

    /**
     * Bytes that are not a valid entry of this log.
     *
     * @param position position of the first damaged byte
     * @param endPosition position of the next valid entry, or the end of the file
     * @param check result for the entry at {@code position}; {@link EntryCheck#VALID} if it is
     *     intact but its offset or epoch is lower than before
     * @param expectedOffset first offset that cannot be read
     * @param nextOffset offset at which the log continues in this file, if it does
     */
    record Damage(
            SegmentFile segment,
            long position,
            long endPosition,
            EntryCheck check,
            long expectedOffset,
            OptionalLong nextOffset)
            implements LogStep {
        /** Returns whether this may be an append that was interrupted or is still in progress. */
        public boolean isUnfinishedAppend() {
            return check == EntryCheck.INCOMPLETE && nextOffset.isEmpty();
        }

        /** Returns the kind of damage in one word. */
        public String reason() {
            return check == EntryCheck.VALID ? "OUT_OF_ORDER" : check.name();
        }
    }

    /**
     * File that does not begin where the one before it ends. If it begins below that offset, the
     * walk skips it.
     */
    record Misplaced(SegmentFile segment, long expectedOffset) implements LogStep {}
}
