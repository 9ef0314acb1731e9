// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.segment;

import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Verifies one index file against the entries of its segment, which the caller passes in order. It
 * changes nothing. The distance between the slots of the index is a setting, and is not checked.
 */
public final class IndexVerifier {
    /** Kind of index file. */
    public enum Kind {
        OFFSET(IndexFile.Kind.OFFSET),
        TIME(IndexFile.Kind.TIME);

        private final IndexFile.Kind file;

        Kind(IndexFile.Kind file) {
            this.file = file;
        }
    }

    /** State of the index file. */
    public enum State {
        /** The index file is missing. It is written when the segment is closed. */
        MISSING,
        /** The file is intact, but belongs to another state of the segment. It will not be used. */
        STALE,
        /**
         * A power failure has torn the file before its first fsync. It is rebuilt when it is
         * needed.
         */
        TORN,
        /** The contents are not what was written. */
        DAMAGED,
        /** The file is intact and belongs to a log file of this size. */
        WHOLE
    }

    private static final int TIMESTAMP_TYPE_POSITION = 6; // see IndexFile

    private final IndexFile index;
    private final Kind kind;
    private final List<String> findings = new ArrayList<>();
    private State state;
    private SegmentSummary claimed;
    private ByteBuffer slots;
    private SegmentSummary seen;

    private IndexVerifier(IndexFile index, Kind kind) {
        this.index = index;
        this.kind = kind;
        this.seen = SegmentSummary.empty(index.baseOffset());
    }

    /**
     * Reads the index of the segment at {@code baseOffset}, whose log file has {@code logBytes}
     * bytes.
     */
    public static IndexVerifier begin(
            FileSystem files, Path directory, long baseOffset, long logBytes, Kind kind)
            throws IOException {
        Path path = directory.resolve(String.format("%020d%s", baseOffset, kind.file.suffix()));
        IndexVerifier proof =
                new IndexVerifier(
                        new IndexFile(
                                files, path, kind.file, timestampType(files, path), baseOffset),
                        kind);
        proof.read(logBytes);
        return proof;
    }

    /** Returns the end offset in a segment's index, or empty if it has no index for its size. */
    public static OptionalLong claimedEndOffset(
            FileSystem files, Path directory, long baseOffset, long logBytes) throws IOException {
        Path path = SegmentContext.file(directory, baseOffset, IndexFile.Kind.OFFSET.suffix());
        try {
            SegmentSummary summary =
                    new IndexFile(
                                    files,
                                    path,
                                    IndexFile.Kind.OFFSET,
                                    timestampType(files, path),
                                    baseOffset)
                            .readSummary();
            return summary.logBytes() == logBytes
                    ? OptionalLong.of(summary.endOffset())
                    : OptionalLong.empty();
        } catch (NoSuchFileException | DamagedFileException e) {
            return OptionalLong.empty();
        }
    }

    /**
     * Returns the timestamp type that the file names. If this field is damaged, the checksum will
     * show it.
     */
    private static TimestampType timestampType(FileSystem files, Path path) throws IOException {
        ByteBuffer code = ByteBuffer.allocate(Short.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        try (LogFile file = files.open(path, OpenMode.READ)) {
            file.read(TIMESTAMP_TYPE_POSITION, code);
        } catch (NoSuchFileException e) {
            return TimestampType.CREATE;
        }
        return code.getShort(0) == TimestampType.APPEND.code()
                ? TimestampType.APPEND
                : TimestampType.CREATE;
    }

    private void read(long logBytes) throws IOException {
        try {
            claimed = index.readSummary();
            slots = index.readSlots(claimed);
            state = claimed.logBytes() == logBytes ? State.WHOLE : State.STALE;
        } catch (NoSuchFileException e) {
            state = State.MISSING;
        } catch (DamagedFileException e) {
            if (index.isTorn()) {
                state = State.TORN;
                return;
            }
            state = State.DAMAGED;
            findings.add(e.getMessage());
        }
    }

    /** Compares the index with the next entry of the segment. */
    public void entry(ByteBuffer buffer, int at, long position) {
        if (state == State.WHOLE) {
            while (slots.hasRemaining() && slotPosition() < position) {
                differs("points to byte " + slotPosition() + ", where no entry begins");
                skipSlot();
            }
            // Stored data: format 1 wrote a slot twice if the log was truncated at its position.
            // That does no harm.
            while (slots.hasRemaining() && slotPosition() == position) {
                compareSlot(buffer, at);
                skipSlot();
            }
        }
        seen =
                seen.plus(
                        buffer,
                        at,
                        position + RecordBatchLayout.entryBytes(buffer, at),
                        index.timestampType().maxTimestampMs(buffer, at));
    }

    private long slotPosition() {
        int at = slots.position() + (kind == Kind.OFFSET ? Integer.BYTES : Long.BYTES);
        return Integer.toUnsignedLong(slots.getInt(at));
    }

    private void skipSlot() {
        int bytes = kind == Kind.OFFSET ? OffsetIndex.SLOT_BYTES : TimeIndex.SLOT_BYTES;
        slots.position(Math.min(slots.position() + bytes, slots.limit()));
    }

    private void compareSlot(ByteBuffer buffer, int at) {
        if (kind == Kind.OFFSET) {
            long offset =
                    index.baseOffset() + Integer.toUnsignedLong(slots.getInt(slots.position()));
            long found = RecordBatchLayout.baseOffset(buffer, at);
            if (offset != found) {
                differs("names offset " + offset + " for the entry at offset " + found);
            }
        } else if (slots.getLong(slots.position()) != seen.maxTimestampMs()) {
            differs(
                    "names "
                            + slots.getLong(slots.position())
                            + " as the latest timestamp before byte "
                            + slotPosition()
                            + ", where it is "
                            + seen.maxTimestampMs());
        }
    }

    private void differs(String how) {
        if (findings.isEmpty()) { // report only the first, because the others follow from it
            findings.add(index.path() + " does not agree with the entries: it " + how);
        }
    }

    /**
     * Completes the verification after the last entry. Must not be called for a damaged segment.
     */
    public void conclude() {
        if (state != State.WHOLE) {
            return;
        }
        if (slots.hasRemaining()) {
            differs("points to byte " + slotPosition() + ", where no entry begins");
        }
        if (!claimed.equals(seen)) {
            differs("has the summary " + claimed + ", but the segment has " + seen);
        }
    }

    public Path path() {
        return index.path();
    }

    public State state() {
        return state;
    }

    /** Returns what is wrong with the file, as sentences for the operator. */
    public List<String> findings() {
        return findings;
    }
}
