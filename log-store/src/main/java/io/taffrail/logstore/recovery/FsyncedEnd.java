// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import io.taffrail.logstore.files.Checksum;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Contents of the file {@code fsynced-end}. Each round of fsync writes into it where the round
 * before ended (P17). Recovery treats damage below that offset as corruption, not as a torn tail.
 * The round does not force this file, because that would double its cost. After a power failure the
 * file may hold the end of an older round, which is still true.
 *
 * <p>The file has two slots in two sectors, written in turn, so that one survives a torn write. The
 * slot with the higher number counts.
 *
 * <pre>
 * at  bytes
 *  0  4   magic "TFFE"
 *  4  4   zero
 *  8  8   offset
 * 16  8   running number
 * 24  4   CRC-32C of bytes 0…23
 * 28  8   high watermark
 * 36  4   CRC-32C of bytes 28…35, XOR the four bytes at 24
 * </pre>
 *
 * Numbers are little-endian. The XOR binds the high watermark to its slot. A CRC over all bytes
 * before it would not, because a CRC over any bytes and their own CRC always has the same value.
 *
 * <p>This high watermark is newer than the one in the checkpoint. A replica must remember after a
 * restart what was committed. Otherwise a leader whose disk went back to an earlier state could
 * make it truncate committed records. Thread-safe.
 */
public final class FsyncedEnd implements Closeable {
    public static final String FILE_NAME = "fsynced-end";

    private static final int MAGIC = 0x45464654;
    private static final int SECTOR_BYTES = 512;
    private static final int CRC_POSITION = 24;
    private static final int OFFSET_BYTES = 28;
    private static final int HIGH_WATERMARK_CRC_POSITION = 36;
    private static final int SLOT_BYTES = 40;

    private final FileSystem files;
    private final Path path;
    private LogFile file;
    private long number;
    private long offset;
    private long highWatermark;
    private boolean unforced;
    private boolean nameUnforced;
    private boolean torn; // a slot of the existing file is damaged

    private FsyncedEnd(FileSystem files, Path path) {
        this.files = files;
        this.path = path;
    }

    /** Reads the file in {@code directory}. {@link #offset} is 0 if there is no valid slot. */
    public static FsyncedEnd read(FileSystem files, Path directory) throws IOException {
        FsyncedEnd end = new FsyncedEnd(files, directory.resolve(FILE_NAME));
        try (LogFile existing = files.open(end.path, OpenMode.READ)) {
            end.unforced = true; // it may be only in the page cache
            end.readSlot(existing, 0);
            end.readSlot(existing, 1);
        } catch (NoSuchFileException e) {
            end.nameUnforced = true; // the log was never flushed
        }
        return end;
    }

    private void readSlot(LogFile existing, int slot) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(SLOT_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        existing.read((long) slot * SECTOR_BYTES, bytes);
        if (bytes.position() < OFFSET_BYTES
                || bytes.getInt(0) != MAGIC
                || bytes.getInt(CRC_POSITION) != crc(bytes)) {
            torn |= !bytes.clear().equals(ByteBuffer.allocate(SLOT_BYTES)); // or never written
            return;
        }
        if (bytes.getLong(16) >= number) {
            offset = bytes.getLong(8);
            number = bytes.getLong(16);
            // Stored data: format 1 wrote only 28 bytes, and left those after them as they were.
            highWatermark =
                    bytes.getInt(HIGH_WATERMARK_CRC_POSITION) == highWatermarkCrc(bytes)
                            ? bytes.getLong(OFFSET_BYTES)
                            : 0;
        }
    }

    /** Returns the offset below which everything was forced when it was written. */
    public synchronized long offset() {
        return offset;
    }

    /**
     * Returns the high watermark that was written last, or 0 if there is none. After a power
     * failure the log may end below it.
     */
    public synchronized long highWatermark() {
        return highWatermark;
    }

    /** Returns the high watermark if it is known to be durable, or else 0. */
    public synchronized long forcedHighWatermark() {
        return unforced ? 0 : highWatermark;
    }

    /** Writes the end of a round of fsync. Does not force the file. */
    public synchronized void write(long fsyncedEndOffset) throws IOException {
        writeSlot(fsyncedEndOffset, highWatermark);
    }

    /** Writes the end of a round of fsync if it has risen. Does not force the file. */
    public synchronized void raise(long fsyncedEndOffset) throws IOException {
        if (fsyncedEndOffset > offset) {
            write(fsyncedEndOffset);
        }
    }

    /** Called when the directory of an open log has been forced. Recovery has created the file. */
    public synchronized void directoryForced() {
        nameUnforced = false;
    }

    /** Makes the contents durable. */
    public synchronized void force() throws IOException {
        if (unforced) {
            open();
            file.force();
            if (nameUnforced) {
                files.syncDirectory(path.toAbsolutePath().getParent());
                nameUnforced = false;
            }
            unforced = false;
        }
    }

    /** Writes the high watermark if it has risen. Does not force the file. */
    public synchronized void raiseHighWatermark(long newHighWatermark) throws IOException {
        if (newHighWatermark > highWatermark) {
            boolean wasOpen = file != null;
            try {
                writeSlot(offset, newHighWatermark);
            } finally {
                if (!wasOpen) {
                    close(); // a log without rounds of its own needs no second descriptor
                }
            }
        }
    }

    /** Opens the file until {@link #close}, and creates it if it is missing. */
    synchronized void open() throws IOException {
        if (file == null) {
            file = files.open(path, OpenMode.CREATE);
        }
    }

    private void writeSlot(long fsyncedEndOffset, long newHighWatermark) throws IOException {
        open();
        unforced = true;
        long next = number + 1;
        boolean wasTorn = torn;
        torn = true; // if the write fails, the slot may hold anything
        ByteBuffer bytes = ByteBuffer.allocate(SLOT_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        bytes.putInt(MAGIC).putInt(0).putLong(fsyncedEndOffset).putLong(next);
        bytes.putInt(crc(bytes)).putLong(newHighWatermark).putInt(highWatermarkCrc(bytes)).flip();
        file.write((next & 1) * SECTOR_BYTES, bytes);
        torn = wasTorn;
        number = next;
        offset = fsyncedEndOffset;
        highWatermark = newHighWatermark;
    }

    /**
     * Lowers both slots to {@code endOffset} if they claim more. Durable when it returns. Called
     * before a truncation, and when a log is opened. Also rewrites a slot that a power failure has
     * torn.
     */
    public synchronized void lower(long endOffset) throws IOException {
        if (torn || offset > endOffset || highWatermark > endOffset) {
            long lowerOffset = Math.min(offset, endOffset);
            long lowerHighWatermark = Math.min(highWatermark, endOffset);
            writeSlot(lowerOffset, lowerHighWatermark);
            writeSlot(lowerOffset, lowerHighWatermark);
            file.force();
            torn = false;
        }
    }

    private static int crc(ByteBuffer slot) {
        return Checksum.of(slot.duplicate().clear().limit(CRC_POSITION));
    }

    private static int highWatermarkCrc(ByteBuffer slot) {
        return slot.getInt(CRC_POSITION) ^ Checksum.of(slot.slice(OFFSET_BYTES, Long.BYTES));
    }

    @Override
    public synchronized void close() throws IOException {
        if (file != null) {
            file.close();
            file = null;
        }
    }
}
