// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.transaction;

import io.taffrail.logstore.files.Checksum;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.segment.BadSectors;
import io.taffrail.logstore.transaction.AbortedRanges.Range;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * File {@code <offset>.aborts} with the {@link AbortBlock}s of one segment, in any order. Each
 * block names its offsets, so a damaged, short or missing file only leaves offsets without a block.
 * Appends therefore need no fsync. Holds no file open. Not thread-safe.
 *
 * <pre>
 *   4  magic "TFAB"    8  first offset    8  end offset    4  number of ranges
 *   4  CRC-32C of the ranges    4  CRC-32C of topic id, partition and the 28 bytes before
 *      each range: 8 writer  4 number  8 first offset  8 offset of the marker  4 first aborted sequence
 * </pre>
 */
public final class AbortFile {
    public static final String SUFFIX = ".aborts";

    private static final int MAGIC = 0x42414654;
    private static final int HEADER_BYTES = 32;
    private static final int CHECKED_BYTES = HEADER_BYTES - Integer.BYTES;

    private record Header(long position, OffsetSpan span, int ranges, int crc32c) {
        long endPosition() {
            return position + HEADER_BYTES + (long) ranges * Range.BYTES;
        }
    }

    private final FileSystem files;
    private final Path path;
    private final TopicPartition partition;
    private final NavigableMap<Long, Header> headers = new TreeMap<>(); // by first offset
    private long endPosition;

    private AbortFile(FileSystem files, Path path, TopicPartition partition) {
        this.files = files;
        this.path = path;
        this.partition = partition;
    }

    /** Reads the headers up to the first damaged one. A missing file has no blocks. */
    public static AbortFile read(FileSystem files, Path path, TopicPartition partition)
            throws IOException {
        AbortFile read = new AbortFile(files, path, partition);
        if (files.exists(path)) {
            try (LogFile file = files.open(path, OpenMode.READ)) {
                read.readHeaders(file, Long.MAX_VALUE);
            }
        }
        return read;
    }

    /**
     * Truncates a file before its first block that ends above {@code offset}. Durable when it
     * returns.
     */
    public static void truncate(FileSystem files, Path path, TopicPartition partition, long offset)
            throws IOException {
        AbortFile kept = new AbortFile(files, path, partition);
        try (LogFile file = files.open(path, OpenMode.READ_WRITE)) {
            kept.readHeaders(file, offset);
            file.truncate(kept.endPosition);
            file.force(); // even without a change, because a process may have died just before this
        }
    }

    private void readHeaders(LogFile file, long endOffset) throws IOException {
        long size = file.size();
        ByteBuffer bytes = allocate(HEADER_BYTES);
        while (BadSectors.read(file, endPosition, bytes.clear()).isEmpty()
                && !bytes.hasRemaining()
                && bytes.flip().getInt() == MAGIC) {
            OffsetSpan span = new OffsetSpan(bytes.getLong(), bytes.getLong());
            Header header = new Header(endPosition, span, bytes.getInt(), bytes.getInt());
            if (bytes.getInt() != checksumOfHeader(bytes)
                    || header.endPosition() > size
                    || span.endOffset() > endOffset) {
                return;
            }
            add(header);
        }
    }

    private void add(Header header) {
        headers.put(header.span.fromOffset(), header);
        endPosition = header.endPosition();
    }

    /**
     * Returns the block that contains {@code offset}. Deletes the file if that block is damaged.
     */
    public Optional<AbortBlock> find(long offset) throws IOException {
        Map.Entry<Long, Header> floor = headers.floorEntry(offset);
        if (floor == null || !floor.getValue().span.contains(offset)) {
            return Optional.empty();
        }
        try {
            Optional<AbortBlock> block = readBlock(floor.getValue());
            if (block.isPresent()) {
                return block;
            }
            files.delete(path);
        } catch (NoSuchFileException e) {
            // The next block creates it again.
        }
        headers.clear();
        endPosition = 0;
        return Optional.empty();
    }

    private Optional<AbortBlock> readBlock(Header header) throws IOException {
        ByteBuffer bytes = allocate(header.ranges * Range.BYTES);
        try (LogFile file = files.open(path, OpenMode.READ)) {
            BadSectors.read(file, header.position + HEADER_BYTES, bytes);
        }
        if (bytes.hasRemaining() || Checksum.of(bytes.flip()) != header.crc32c) {
            return Optional.empty();
        }
        List<Range> ranges = new ArrayList<>();
        while (bytes.hasRemaining()) {
            ranges.add(Range.read(bytes));
        }
        return Optional.of(new AbortBlock(header.span, AbortedRanges.of(ranges)));
    }

    /**
     * Returns the offsets between the last block that begins at or below {@code offset} and the
     * next.
     */
    public OffsetSpan gapAt(long offset) {
        Map.Entry<Long, Header> before = headers.floorEntry(offset);
        Long after = headers.higherKey(offset);
        return new OffsetSpan(
                before == null ? 0 : before.getValue().span.endOffset(),
                after == null ? Long.MAX_VALUE : after);
    }

    /** Appends the parts of a block that the file lacks. */
    public void fill(AbortBlock block) throws IOException {
        long endOffset = block.span().endOffset();
        for (long offset = block.span().fromOffset(); offset < endOffset; ) {
            OffsetSpan gap = gapAt(offset).within(offset, endOffset);
            if (!gap.isEmpty()) {
                append(
                        gap,
                        block.ranges().ranges().stream()
                                .filter(range -> range.touches(gap))
                                .toList());
            }
            offset = gap.endOffset();
        }
    }

    private void append(OffsetSpan span, List<Range> ranges) throws IOException {
        ByteBuffer body = allocate(ranges.size() * Range.BYTES);
        ranges.forEach(range -> range.writeTo(body));
        Header header = new Header(endPosition, span, ranges.size(), Checksum.of(body.flip()));
        ByteBuffer bytes = allocate(HEADER_BYTES + body.remaining());
        bytes.putInt(MAGIC).putLong(span.fromOffset()).putLong(span.endOffset());
        bytes.putInt(header.ranges).putInt(header.crc32c);
        bytes.putInt(checksumOfHeader(bytes)).put(body);
        try (LogFile file = files.open(path, OpenMode.CREATE)) {
            file.write(endPosition, bytes.flip());
        }
        add(header);
    }

    /** Includes the partition, because a reused disk block may hold a header of another log. */
    private int checksumOfHeader(ByteBuffer header) {
        ByteBuffer bytes = allocate(TopicId.BYTES + Integer.BYTES + CHECKED_BYTES);
        partition.topicId().writeTo(bytes);
        return Checksum.of(
                bytes.putInt(partition.partition()).put(header.slice(0, CHECKED_BYTES)).flip());
    }

    private static ByteBuffer allocate(int bytes) {
        return ByteBuffer.allocate(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }
}
