// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.producer;

import io.taffrail.logstore.files.Checksum;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Contents of the file {@code <offset>.producers}: the producer state after all entries below that
 * offset. The CRC shows damage. A damaged file is rebuilt from an older one and the entries after
 * it.
 *
 * <pre>
 * 4  magic "TFPS"       4  version, 1       8  offset       4  number of blocks
 * for each producer, a block of checksums, which may be missing:
 *     8 producer id   4 always -1   8 zero   4 number of batches
 *     each: 4 crc32c   12 zero   8 base timestamp
 * and then a block of state:
 *     8 producer id   4 epoch   8 last append time   4 number of batches
 *     each: 4 first sequence   4 offset delta   8 base offset   8 append time
 * 4  CRC-32C of everything before
 * </pre>
 *
 * Numbers are little-endian. Both blocks have the same shape, so that the checksums need no feature
 * level: builds that do not know them keep only the last block of each id.
 */
public record ProducerSnapshot(FileSystem files, Path path, long offset) {
    public static final String SUFFIX = ".producers";

    private static final int MAGIC = 0x53504654;
    private static final int VERSION = 1;
    private static final int FIXED_BYTES = 20;
    private static final int PRODUCER_BYTES = 24;
    private static final int BATCH_BYTES = 24;
    private static final int CHECKSUMS = -1; // in place of an epoch

    /** Returns the snapshots in a directory, ordered by offset. */
    public static List<ProducerSnapshot> list(FileSystem files, Path directory) throws IOException {
        List<ProducerSnapshot> snapshots = new ArrayList<>();
        for (Path file : files.list(directory)) {
            String name = file.getFileName().toString();
            if (name.matches("\\d{20}\\" + SUFFIX)) {
                snapshots.add(
                        new ProducerSnapshot(files, file, Long.parseLong(name.substring(0, 20))));
            }
        }
        return snapshots;
    }

    /** Forces the file. Its name is durable only after the directory was forced. */
    public void force() throws IOException {
        try (LogFile file = files.open(path, OpenMode.READ_WRITE)) {
            file.force();
        }
    }

    public void write(ProducerStates states) throws IOException {
        ByteBuffer bytes = encode(states, offset);
        try (LogFile file = files.open(path, OpenMode.CREATE)) {
            file.truncate(0);
            file.write(0, bytes);
        }
    }

    /**
     * Reads the file.
     *
     * @throws DamagedFileException if the contents are not what was written
     */
    public ProducerStates read() throws IOException {
        ByteBuffer bytes;
        try (LogFile file = files.open(path, OpenMode.READ)) {
            bytes = ByteBuffer.allocate(Math.toIntExact(file.size()));
            file.read(0, bytes);
        }
        try {
            return decode(bytes.flip(), offset);
        } catch (IllegalArgumentException e) {
            throw new DamagedFileException(path, e.getMessage());
        }
    }

    /**
     * Returns the bytes of a snapshot. A leader also sends them to a replica that starts without
     * entries (P23).
     */
    public static ByteBuffer encode(ProducerStates states, long offset) {
        int size = FIXED_BYTES + Integer.BYTES;
        for (ProducerState state : states.byId().values()) {
            size += 2 * (PRODUCER_BYTES + state.batches().size() * BATCH_BYTES);
        }
        ByteBuffer bytes = ByteBuffer.allocate(size).order(ByteOrder.LITTLE_ENDIAN);
        bytes.putInt(MAGIC).putInt(VERSION).putLong(offset).putInt(2 * states.size());
        states.byId().forEach((id, state) -> encode(bytes, id, state));
        return bytes.putInt(Checksum.of(bytes.duplicate().flip())).flip();
    }

    private static void encode(ByteBuffer bytes, long id, ProducerState state) {
        bytes.putLong(id).putInt(CHECKSUMS).putLong(0).putInt(state.batches().size());
        for (SequencedBatch batch : state.batches()) {
            bytes.putInt(batch.crc32c()).putInt(0).putLong(0).putLong(batch.baseTimestampMs());
        }
        bytes.putLong(id)
                .putInt(state.epoch())
                .putLong(state.lastAppendTimeMs())
                .putInt(state.batches().size());
        for (SequencedBatch batch : state.batches()) {
            bytes.putInt(batch.firstSequence()).putInt(batch.offsetDelta());
            bytes.putLong(batch.baseOffset()).putLong(batch.appendTimeMs());
        }
    }

    /**
     * Reads what {@link #encode} wrote.
     *
     * @throws IllegalArgumentException if the bytes are damaged; the message says where
     */
    public static ProducerStates decode(ByteBuffer encoded, long offset) {
        ByteBuffer bytes = encoded.slice().order(ByteOrder.LITTLE_ENDIAN);
        int body = bytes.remaining() - Integer.BYTES;
        require(
                body >= FIXED_BYTES
                        && Checksum.of(bytes.duplicate().limit(body)) == bytes.getInt(body),
                "its checksum");
        try {
            require(bytes.getInt() == MAGIC && bytes.getInt() == VERSION, "its magic or version");
            require(bytes.getLong() == offset, "its offset");
            int count = bytes.getInt();
            Map<Long, ProducerState> byId = new HashMap<>();
            for (int i = 0; i < count; i++) {
                ByteBuffer block = nextBlock(bytes);
                ByteBuffer checksums = ByteBuffer.allocate(block.limit());
                if (block.getInt(Long.BYTES) == CHECKSUMS) {
                    checksums = block;
                    block = nextBlock(bytes);
                    i++;
                    require(checksums.limit() == block.limit(), "its number of checksums");
                }
                byId.put(block.getLong(), decodeState(block, checksums));
            }
            require(bytes.position() == body, "its length");
            return new ProducerStates(byId);
        } catch (BufferUnderflowException e) {
            throw new IllegalArgumentException("its length", e);
        }
    }

    private static ByteBuffer nextBlock(ByteBuffer bytes) {
        require(bytes.remaining() >= PRODUCER_BYTES, "its length");
        int count = bytes.getInt(bytes.position() + PRODUCER_BYTES - Integer.BYTES);
        require(count > 0 && count <= ProducerState.REMEMBERED_BATCHES, "its number of batches");
        byte[] block = new byte[PRODUCER_BYTES + count * BATCH_BYTES];
        bytes.get(block);
        return ByteBuffer.wrap(block).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static ProducerState decodeState(ByteBuffer block, ByteBuffer checksums) {
        int epoch = block.getInt();
        long lastAppendTimeMs = block.getLong();
        List<SequencedBatch> batches = new ArrayList<>(block.getInt());
        while (block.hasRemaining()) {
            int at = block.position();
            batches.add(
                    new SequencedBatch(
                            block.getInt(),
                            block.getInt(),
                            block.getLong(),
                            block.getLong(),
                            checksums.getInt(at),
                            checksums.getLong(at + BATCH_BYTES - Long.BYTES)));
        }
        return new ProducerState(epoch, lastAppendTimeMs, batches);
    }

    private static void require(boolean holds, String what) {
        if (!holds) {
            throw new IllegalArgumentException(what + " is wrong");
        }
    }
}
