// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import io.taffrail.logstore.files.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;

/** Reader of a journal's records, which also judges how they end. Not thread-safe. */
final class JournalReader {
    private static final int CHUNK_BYTES = 256 << 10;

    private final LogFile file;
    private final JournalStart start;
    private final long fileBytes;
    private final ByteBuffer chunk =
            ByteBuffer.allocate(CHUNK_BYTES).order(ByteOrder.LITTLE_ENDIAN).limit(0);
    private long chunkPosition;
    private long next; // number of the first block that has not been read
    private ByteBuffer payload = ByteBuffer.allocate(0);

    JournalReader(LogFile file, JournalStart start) throws IOException {
        this.file = file;
        this.start = start;
        this.fileBytes = file.size();
        this.next = start.first();
    }

    /** Returns the next record, or empty if there is no further complete one. */
    Optional<JournalRecord> next() throws IOException {
        ByteBuffer header = ByteBuffer.allocate(JournalRecord.HEADER_BYTES);
        if (!fill(header)) {
            return Optional.empty();
        }
        ByteBuffer entries = ByteBuffer.allocate(JournalRecord.entriesBytes(header));
        return fill(entries)
                ? Optional.of(JournalRecord.parse(header, entries.flip()))
                : Optional.empty();
    }

    private boolean fill(ByteBuffer target) throws IOException {
        while (target.hasRemaining()) {
            if (!payload.hasRemaining()) {
                if (next == start.limit() || !isWritten(next)) {
                    return false;
                }
                payload = Block.payload(chunk, load(next++));
            }
            int count = Math.min(payload.remaining(), target.remaining());
            target.put(payload.slice(payload.position(), count));
            payload.position(payload.position() + count);
        }
        return true;
    }

    /**
     * Returns why acknowledged records may be missing, or empty if the journal ends where a round
     * was not written or not finished. Call this after the last record.
     */
    Optional<String> damage() throws IOException {
        if (fileBytes < start.forcedBytes()) {
            return Optional.of(
                    "it has %d bytes, but had at least %d"
                            .formatted(fileBytes, start.forcedBytes()));
        }
        if (next < start.limit() && !isUnwritten(next)) {
            return Optional.of("the block at byte " + start.positionOf(next) + " is damaged");
        }
        for (long later = next + 1; later < start.limit(); later++) {
            // A round begins only after the one before it was forced.
            if (isWritten(later) && Block.roundStart(chunk, load(later)) > next) {
                return Optional.of("the block at byte " + start.positionOf(next) + " is lost");
            }
        }
        return Optional.empty();
    }

    private boolean isWritten(long number) throws IOException {
        if (!exists(number)) {
            return false;
        }
        int at = load(number);
        return Block.number(chunk, at) == number && Block.isIntact(chunk, at);
    }

    /** Returns whether the place of a block still holds what it held before this lap. */
    private boolean isUnwritten(long number) throws IOException {
        if (!exists(number)) {
            return true;
        }
        int at = load(number);
        return Block.isIntact(chunk, at)
                ? Block.number(chunk, at) < number
                : Block.isZeros(chunk, at) && start.positionOf(number) >= start.forcedBytes();
    }

    private boolean exists(long number) {
        return start.positionOf(number) + Block.BYTES <= fileBytes;
    }

    /** Reads the place of a block if necessary, and returns its index in the chunk. */
    private int load(long number) throws IOException {
        long position = start.positionOf(number);
        if (position < chunkPosition || position + Block.BYTES > chunkPosition + chunk.limit()) {
            chunkPosition = position;
            file.read(position, chunk.clear());
            chunk.flip();
        }
        return (int) (position - chunkPosition);
    }
}
