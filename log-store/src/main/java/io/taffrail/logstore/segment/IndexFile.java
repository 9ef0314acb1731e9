// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.segment;

import io.taffrail.logstore.files.Checksum;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;

/**
 * File with one index of a closed segment. It is written once, when the segment is closed, and
 * never changed. The next round of fsync forces it. A power failure before that may tear it. The
 * checksums show this, and the index is rebuilt from the segment.
 *
 * <pre>
 * at  bytes
 *  0  4   magic: "TFIX" offset index, "TFTX" time index
 *  4  2   version, 1
 *  6  2   type of timestamps: 0 record time, 1 append time
 *  8  8   base offset of the segment
 * 16  52  summary of the segment: log bytes, end offset, entries, last epoch, first and latest append time, latest timestamp
 * 68  4   bytes of slots
 * 72  4   CRC-32C of the slots
 * 76  4   CRC-32C of bytes 0…75
 * 80  …   slots
 * </pre>
 *
 * Numbers are little-endian. If the log bytes in the summary differ from the size of the log file,
 * the index belongs to another state of the segment.
 */
record IndexFile(
        FileSystem files, Path path, Kind kind, TimestampType timestampType, long baseOffset) {
    enum Kind {
        OFFSET(0x58494654, ".index"),
        TIME(0x58544654, ".timeindex");

        private final int magic;
        private final String suffix;

        Kind(int magic, String suffix) {
            this.magic = magic;
            this.suffix = suffix;
        }

        String suffix() {
            return suffix;
        }
    }

    private static final short VERSION = 1;
    private static final int HEADER_BYTES = 16 + SegmentSummary.BYTES + 12;
    private static final int HEADER_CRC_POSITION = HEADER_BYTES - Integer.BYTES;
    private static final int SLOT_BYTES_POSITION = 16 + SegmentSummary.BYTES;
    private static final int SECTOR_BYTES = 512;

    void write(SegmentSummary summary, ByteBuffer slots) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        header.putInt(kind.magic)
                .putShort(VERSION)
                .putShort(timestampType.code())
                .putLong(baseOffset);
        summary.writeTo(header);
        header.putInt(slots.remaining()).putInt(Checksum.of(slots.duplicate()));
        header.putInt(Checksum.of(header.duplicate().flip())).flip();
        try (LogFile file = files.open(path, OpenMode.CREATE)) {
            file.truncate(0);
            file.write(0, header, slots);
        }
    }

    /**
     * Reads the summary.
     *
     * @throws DamagedFileException if the file is damaged, or is the index of another segment or
     *     for another type of timestamp
     */
    SegmentSummary readSummary() throws IOException {
        try (LogFile file = files.open(path, OpenMode.READ)) {
            return readHeader(file).summary;
        }
    }

    /**
     * Reads the slots into a little-endian buffer. Throws the same exceptions as {@link
     * #readSummary}, and a {@link DamagedFileException} if the summary is not {@code expected}.
     */
    ByteBuffer readSlots(SegmentSummary expected) throws IOException {
        try (LogFile file = files.open(path, OpenMode.READ)) {
            Header header = readHeader(file);
            require(header.summary.equals(expected), "it belongs to another state of the segment");
            ByteBuffer slots = ByteBuffer.allocate(header.slotBytes).order(ByteOrder.LITTLE_ENDIAN);
            read(file, HEADER_BYTES, slots);
            slots.flip();
            require(
                    Checksum.of(slots.duplicate()) == header.slotsCrc,
                    "the checksum of its slots does not match");
            return slots;
        }
    }

    /**
     * Returns whether a damaged file looks as if the power had failed before its first fsync: it is
     * too short, or one of its sectors contains only zeros.
     */
    boolean isTorn() throws IOException {
        try (LogFile file = files.open(path, OpenMode.READ)) {
            ByteBuffer bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
            BadSectors.read(file, 0, bytes);
            bytes.flip().order(ByteOrder.LITTLE_ENDIAN);
            return bytes.limit() < HEADER_BYTES || endsEarly(bytes) || hasEmptySector(bytes);
        }
    }

    private static boolean endsEarly(ByteBuffer bytes) {
        boolean intactHeader =
                Checksum.of(bytes.duplicate().limit(HEADER_CRC_POSITION))
                        == bytes.getInt(HEADER_CRC_POSITION);
        return intactHeader && bytes.limit() - HEADER_BYTES < bytes.getInt(SLOT_BYTES_POSITION);
    }

    private static boolean hasEmptySector(ByteBuffer bytes) {
        ByteBuffer zeros = ByteBuffer.allocate(SECTOR_BYTES);
        for (int at = 0; at < bytes.limit(); at += SECTOR_BYTES) {
            int length = Math.min(SECTOR_BYTES, bytes.limit() - at);
            if (bytes.slice(at, length).equals(zeros.slice(0, length))) {
                return true;
            }
        }
        return false;
    }

    private record Header(SegmentSummary summary, int slotBytes, int slotsCrc) {}

    private Header readHeader(LogFile file) throws IOException {
        ByteBuffer header = ByteBuffer.allocate(HEADER_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        read(file, 0, header);
        require(!header.hasRemaining(), "it is shorter than its header");
        header.flip();
        require(
                Checksum.of(header.duplicate().limit(HEADER_CRC_POSITION))
                        == header.getInt(HEADER_CRC_POSITION),
                "its checksum does not match");
        require(header.getInt() == kind.magic, "its magic number is wrong");
        require(header.getShort() == VERSION, "its version is unknown");
        require(header.getShort() == timestampType.code(), "it is for another type of timestamp");
        require(header.getLong() == baseOffset, "it belongs to another segment");
        SegmentSummary summary = SegmentSummary.read(header);
        int slotBytes = header.getInt();
        require(
                slotBytes >= 0 && file.size() == HEADER_BYTES + (long) slotBytes,
                "its size is wrong: " + file.size());
        return new Header(summary, slotBytes, header.getInt());
    }

    private void read(LogFile file, long position, ByteBuffer target) throws IOException {
        require(BadSectors.read(file, position, target).isEmpty(), "the disk cannot read it");
    }

    private void require(boolean holds, String otherwise) throws DamagedFileException {
        if (!holds) {
            throw new DamagedFileException(path, otherwise);
        }
    }
}
