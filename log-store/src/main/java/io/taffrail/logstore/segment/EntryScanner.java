// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.segment;

import static io.taffrail.model.batch.RecordBatchLayout.HEADER_BYTES;

import io.taffrail.logstore.files.LogFile;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * Reader that walks through the entries of a log file from front to back and checks each one. It
 * stops at the first damaged entry; {@link #findValidEntry} searches beyond it. Bytes that the disk
 * cannot return are damage. Not thread-safe.
 */
public final class EntryScanner {
    /** Part of each entry that is read and checked. */
    public enum Depth {
        /** Reads the header and checks the placement checksum. Skips the body. */
        HEADERS(4 << 10),
        /** Reads every byte and checks both checksums. */
        WHOLE(256 << 10);

        private final int chunkBytes;

        Depth(int chunkBytes) {
            this.chunkBytes = chunkBytes;
        }
    }

    private static final int MOST_HEADERS_CHUNK_BYTES = 64 << 10;

    private final LogFile file;
    private final TopicPartition partition;
    private final Depth depth;
    private final long endPosition;
    private int chunkBytes;
    private ByteBuffer buffer;
    private long bufferPosition;
    private long position;
    private long nextPosition;
    private Optional<BadSectors.Failure> unreadable = Optional.empty();

    /**
     * Creates a scanner of the entries between two positions. An entry must begin at {@code from}.
     */
    public EntryScanner(LogFile file, TopicPartition partition, Depth depth, long from, long to) {
        this.file = file;
        this.partition = partition;
        this.depth = depth;
        this.endPosition = to;
        this.nextPosition = from;
        this.chunkBytes = depth.chunkBytes;
        this.buffer =
                ByteBuffer.allocate((int) Math.min(chunkBytes, Math.max(to - from, HEADER_BYTES)));
        this.buffer.limit(0);
    }

    /** Returns whether the scan has reached its end position. */
    public boolean atEnd() {
        return nextPosition == endPosition;
    }

    /**
     * Steps to the next entry and checks it. If the result is not {@link EntryCheck#VALID}, the
     * next call checks the same entry again. Must not be called when {@link #atEnd} is true.
     */
    public EntryCheck next() throws IOException {
        position = nextPosition;
        EntryCheck check = look();
        if (check == EntryCheck.VALID) {
            nextPosition = position + RecordBatchLayout.entryBytes(buffer, at());
        }
        return check;
    }

    private EntryCheck look() throws IOException {
        int limit = fill(HEADER_BYTES);
        if (!lengthIsProven(limit)) {
            return checkWhole(limit);
        }
        int entryBytes = RecordBatchLayout.entryBytes(buffer, at());
        if (position + entryBytes > endPosition) {
            return EntryCheck.INCOMPLETE;
        }
        // A marker has no records to skip, and its header decides whether other entries are
        // aborted.
        if (depth == Depth.HEADERS
                && entryBytes > HEADER_BYTES
                && EntryCheck.checkHeader(
                                buffer, at(), limit, partition.topicId(), partition.partition())
                        == EntryCheck.VALID) {
            return EntryCheck.VALID;
        }
        // Also needed if the header is invalid, because only the checksum of the body shows whether
        // the entry has a newer format.
        return checkWhole(fill(entryBytes));
    }

    private EntryCheck checkWhole(int limit) {
        return EntryCheck.check(buffer, at(), limit, partition.topicId(), partition.partition());
    }

    /** Returns whether the placement checksum is right. It covers the length of the entry. */
    private boolean lengthIsProven(int limit) {
        int at = at();
        return limit - at >= RecordBatchLayout.BODY_POSITION
                && buffer.get(at) == RecordBatchLayout.ENTRY_TAG
                && RecordBatchLayout.lengthIsCanonical(buffer, at)
                && RecordBatchLayout.placementCrc32c(buffer, at)
                        == RecordBatchLayout.computePlacementCrc(
                                buffer, at, partition.topicId(), partition.partition());
    }

    /** Returns the error of the disk, if this scan could not read a byte below {@code end}. */
    public Optional<IOException> unreadableBelow(long end) {
        return unreadable
                .filter(failure -> failure.position() < end)
                .map(BadSectors.Failure::cause);
    }

    /** Returns the position of the current entry in the file. */
    public long position() {
        return position;
    }

    /** Returns the position of the entry after the current one. */
    public long nextPosition() {
        return nextPosition;
    }

    /**
     * Returns the buffer with the current entry, which begins at index {@link #at}. Valid until the
     * next step.
     */
    public ByteBuffer buffer() {
        return buffer;
    }

    public int at() {
        return (int) (position - bufferPosition);
    }

    /**
     * Searches behind the current position for a valid entry of this partition that could follow in
     * the log. Ignores entries below {@code fromOffset} or {@code fromEpoch}, because a reused disk
     * block may bring back older entries of this log. Returns the position of the entry that it
     * finds. {@link #buffer} then holds that entry, but {@link #next} does not continue from there.
     *
     * <p>If the header of the current entry is intact, the search begins after that entry. Its
     * records may contain anything, even valid entries of this partition.
     */
    public Optional<Long> findValidEntry(long fromOffset, int fromEpoch) throws IOException {
        long first = position + 1;
        if (lengthIsProven(fill(HEADER_BYTES))) {
            first = position + RecordBatchLayout.entryBytes(buffer, at());
        }
        for (long candidate = first; candidate + HEADER_BYTES <= endPosition; candidate++) {
            position = candidate;
            int limit = fill(HEADER_BYTES);
            if (limit - at() < HEADER_BYTES) {
                break; // another program has shortened the file
            }
            if (buffer.get(at()) == RecordBatchLayout.ENTRY_TAG
                    && isEntry(limit)
                    && RecordBatchLayout.baseOffset(buffer, at()) >= fromOffset
                    && RecordBatchLayout.leaderEpoch(buffer, at()) >= fromEpoch) {
                return Optional.of(candidate);
            }
        }
        return Optional.empty();
    }

    private boolean isEntry(int available) throws IOException {
        if (!lengthIsProven(available)) {
            return false;
        }
        int entryBytes = RecordBatchLayout.entryBytes(buffer, at());
        if (position + entryBytes > endPosition) {
            return false;
        }
        EntryCheck whole = checkWhole(fill(entryBytes));
        return whole == EntryCheck.VALID || whole == EntryCheck.NEWER_FORMAT;
    }

    /**
     * Reads {@code wanted} bytes from the current position into the buffer, or fewer if the scan
     * ends before. Returns the limit of the valid bytes.
     */
    private int fill(int wanted) throws IOException {
        long bufferEnd = bufferPosition + buffer.limit();
        long wantedEnd = Math.min(position + wanted, endPosition);
        if (position >= bufferPosition && wantedEnd <= bufferEnd) {
            return buffer.limit();
        }
        chunkBytes = Math.max(wanted, nextChunkBytes(bufferEnd));
        int bytes = (int) Math.min(chunkBytes, endPosition - position);
        if (buffer.capacity() < bytes) {
            buffer = ByteBuffer.allocate(bytes);
        }
        buffer.clear();
        buffer.limit(bytes);
        Optional<BadSectors.Failure> failure = BadSectors.read(file, position, buffer);
        unreadable = unreadable.or(() -> failure);
        buffer.flip();
        bufferPosition = position;
        return buffer.limit();
    }

    /**
     * Returns how many bytes to read at once. Doubles the size while headers are close together,
     * because a system call costs more than reading the small bodies between them. Whole entries
     * are expected to be as large as those before.
     */
    private int nextChunkBytes(long bufferEnd) {
        if (depth == Depth.WHOLE) {
            return chunkBytes;
        }
        boolean near = buffer.limit() > 0 && position - bufferEnd < depth.chunkBytes;
        return near ? Math.min(2 * chunkBytes, MOST_HEADERS_CHUNK_BYTES) : depth.chunkBytes;
    }
}
