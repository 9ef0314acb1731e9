// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

import io.taffrail.logstore.files.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Optional;

/** Reader of a journal's records, which steps over damage. Not thread-safe. */
final class JournalReader {
    private static final int CHUNK_BYTES = 256 << 10;

    private final LogFile file;
    private final JournalStart start;
    private final long origin; // subtracted from a number to find its place
    private final long fileBytes;
    private final ByteBuffer chunk =
            ByteBuffer.allocate(CHUNK_BYTES).order(ByteOrder.LITTLE_ENDIAN).limit(0);
    private long chunkPosition;
    private long next; // number of the first block that has not been read

    private ByteBuffer payload = ByteBuffer.allocate(0);
    private Optional<String> damage = Optional.empty();

    JournalReader(LogFile file, JournalStart start) throws IOException {
        this(file, start, 0);
    }

    private JournalReader(LogFile file, JournalStart start, long origin) throws IOException {
        this.file = file;
        this.start = start;
        this.origin = origin;
        this.fileBytes = file.size();
        this.next = start.first();
    }

    /**
     * Returns a reader of the lap that ends with the newest block, for a journal without its start.
     */
    static JournalReader withoutStart(LogFile file) throws IOException {
        int blocks = Math.toIntExact(file.size() / JournalBlock.BYTES);
        JournalReader places = new JournalReader(file, new JournalStart(0, blocks, 0));
        long newest = -1;
        long origin = 0;
        boolean used = false;
        for (int place = 0; place < blocks; place++) {
            int at = places.load(place);
            if (JournalBlock.isIntact(places.chunk, at)) {
                // The first page alone may be left from an earlier process, which used the same
                // keys.
                used |= place >= JournalBlock.PER_PAGE;
                if (JournalBlock.number(places.chunk, at) > newest) {
                    newest = JournalBlock.number(places.chunk, at);
                    origin = newest - place - blocks;
                }
            }
        }
        JournalReader reader =
                new JournalReader(
                        file, new JournalStart(newest + 1 - blocks, used ? blocks : 0, 0), origin);
        reader.damage = Optional.of(JournalStart.FILE_NAME + " is missing or damaged");
        reader.skipToRound();
        return reader;
    }

    /** Returns the next intact record, or empty if there is no further one. */
    Optional<JournalRecord> next() throws IOException {
        while (true) {
            ByteBuffer header = ByteBuffer.allocate(JournalRecord.HEADER_BYTES);
            if (fill(header)) {
                ByteBuffer entries = ByteBuffer.allocate(JournalRecord.entriesBytes(header));
                if (fill(entries)) {
                    return Optional.of(JournalRecord.parse(header, entries.flip()));
                }
                if (!isDamaged(entries.remaining())) {
                    return Optional.empty();
                }
                if (skipRest(entries)) {
                    continue;
                }
            }
            if (!isDamaged(header.remaining()) || next == start.limit()) {
                return Optional.empty();
            }
            skipToRound();
        }
    }

    /**
     * Skips a record with bad blocks. Returns false if the next record may begin in one of them.
     */
    private boolean skipRest(ByteBuffer entries) throws IOException {
        while (!fill(entries)) {
            if (entries.remaining() < JournalBlock.PAYLOAD_BYTES || next == start.limit()) {
                return false;
            }
            entries.position(entries.position() + JournalBlock.PAYLOAD_BYTES);
            next++;
        }
        return true;
    }

    /**
     * Searches no payload for a header, because the bytes of a user's record could look like one.
     */
    private void skipToRound() throws IOException {
        while (next < start.limit()
                && !(isWritten(next) && JournalBlock.roundStart(chunk, load(next)) == next)) {
            next++;
        }
    }

    private boolean fill(ByteBuffer target) throws IOException {
        while (target.hasRemaining()) {
            if (!payload.hasRemaining()) {
                if (next == start.limit() || !isWritten(next)) {
                    return false;
                }
                payload = JournalBlock.payload(chunk, load(next++));
            }
            int count = Math.min(payload.remaining(), target.remaining());
            target.put(payload.slice(payload.position(), count));
            payload.position(payload.position() + count);
        }
        return true;
    }

    /** Returns why acknowledged records may be missing from those that were read so far. */
    Optional<String> damage() {
        return damage;
    }

    /** Judges the block at which reading has stopped, in a record that lacks so many bytes. */
    private boolean isDamaged(int missingBytes) throws IOException {
        if (damage.isEmpty()) {
            damage = judgeEnd(missingBytes);
        }
        return damage.isPresent();
    }

    /** Returns empty if the journal ends here, because a round was not written or not finished. */
    private Optional<String> judgeEnd(int missingBytes) throws IOException {
        if (fileBytes < start.fileBytes()) {
            return Optional.of(
                    "it has %d bytes, but had at least %d".formatted(fileBytes, start.fileBytes()));
        }
        if (next < start.limit() && !isUnwritten(next) && !isTornWithoutLoss(missingBytes)) {
            return Optional.of("the block at byte " + positionOf(next) + " is damaged");
        }
        for (long later = next + 1; later < start.limit(); later++) {
            // A round begins only after the one before it was forced.
            if (isWritten(later) && JournalBlock.roundStart(chunk, load(later)) > next) {
                return Optional.of("the block at byte " + positionOf(next) + " is lost");
            }
        }
        return Optional.empty();
    }

    /**
     * Returns whether the next block has a wrong checksum, but cannot have had an acknowledged
     * record: it only fills its round, or a later block of its round was never written. If the disk
     * has torn a block with records and written all the rest of its round, nothing tells that from
     * damage, so it counts as damage (P25).
     */
    private boolean isTornWithoutLoss(int missingBytes) throws IOException {
        if (JournalBlock.isIntact(chunk, load(next))) {
            return false;
        }
        if (next % JournalBlock.PER_PAGE != 0 && payload.capacity() < JournalBlock.PAYLOAD_BYTES) {
            return true;
        }
        long lastNeeded = next + Math.max(0, missingBytes - 1) / JournalBlock.PAYLOAD_BYTES;
        long end =
                Math.min(
                        start.limit(),
                        (lastNeeded / JournalBlock.PER_PAGE + 1) * JournalBlock.PER_PAGE);
        for (long later = next + 1; later < end; later++) {
            if (isUnwritten(later)) {
                return true;
            }
        }
        return false;
    }

    private boolean isWritten(long number) throws IOException {
        if (!exists(number)) {
            return false;
        }
        int at = load(number);
        return JournalBlock.number(chunk, at) == number && JournalBlock.isIntact(chunk, at);
    }

    /** Returns whether the place of a block still holds what it held before this lap. */
    private boolean isUnwritten(long number) throws IOException {
        if (!exists(number)) {
            return true;
        }
        int at = load(number);
        return JournalBlock.isIntact(chunk, at)
                ? JournalBlock.number(chunk, at) < number
                : JournalBlock.isZeros(chunk, at) && positionOf(number) >= start.forcedBytes();
    }

    private long positionOf(long number) {
        return start.positionOf(number - origin);
    }

    private boolean exists(long number) {
        return positionOf(number) + JournalBlock.BYTES <= fileBytes;
    }

    /** Reads the place of a block if necessary, and returns its index in the chunk. */
    private int load(long number) throws IOException {
        long position = positionOf(number);
        if (position < chunkPosition
                || position + JournalBlock.BYTES > chunkPosition + chunk.limit()) {
            chunkPosition = position;
            file.read(position, chunk.clear());
            chunk.flip();
        }
        return (int) (position - chunkPosition);
    }
}
