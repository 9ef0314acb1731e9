// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.producer;

import static io.taffrail.logstore.producer.ProducerSnapshot.BATCH_BYTES;
import static io.taffrail.logstore.producer.ProducerSnapshot.PRODUCER_BYTES;

import io.taffrail.logstore.transaction.TransactionSection;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.PriorityQueue;
import java.util.zip.CRC32C;

/**
 * Reader of one {@link ProducerSnapshot}. Reads in pieces and keeps only the most recent producers,
 * because a snapshot that was written under another limit may not fit into the heap.
 */
final class SnapshotReader {
    private static final int PIECE_BYTES = 64 << 10;

    /** Bytes of a snapshot. */
    interface Source {
        /**
         * Fills {@code target} with the bytes from {@code position} on, as far as there are any.
         */
        void read(long position, ByteBuffer target) throws IOException;
    }

    private record Producer(long id, ProducerState state) {}

    private final Source source;
    private final long size;
    private final ProducerLimit limit;
    private final ByteBuffer piece;
    private final CRC32C crc = new CRC32C();
    private final PriorityQueue<Producer> kept =
            new PriorityQueue<>(
                    Comparator.comparingLong(producer -> producer.state.last().lastOffset()));
    private long position;

    SnapshotReader(Source source, long size, int maxProducers) {
        this.source = source;
        this.size = size;
        this.limit = new ProducerLimit(maxProducers);
        this.piece = ByteBuffer.allocate((int) Math.min(size, PIECE_BYTES)).limit(0);
    }

    /**
     * Reads all bytes.
     *
     * @throws IllegalArgumentException if they are damaged; the message says where
     */
    ProducerStates read(long offset) throws IOException {
        ByteBuffer head = next(ProducerSnapshot.FIXED_BYTES);
        int magic = head.getInt();
        int version = head.getInt();
        boolean hasEvicted = version == ProducerSnapshot.VERSION_WITH_EVICTED;
        boolean hasTransactions =
                hasEvicted || version == ProducerSnapshot.VERSION_WITH_TRANSACTIONS;
        require(
                magic == ProducerSnapshot.MAGIC
                        && (version == ProducerSnapshot.VERSION || hasTransactions),
                "its magic or version");
        require(head.getLong() == offset, "its offset");
        for (int blocks = head.getInt(); blocks > 0; blocks--) {
            ByteBuffer block = nextBlock();
            ByteBuffer checksums = ByteBuffer.allocate(block.limit());
            if (block.getInt(Long.BYTES) == ProducerSnapshot.CHECKSUMS) {
                checksums = block;
                block = nextBlock();
                blocks--;
                require(checksums.limit() == block.limit(), "its number of checksums");
            }
            keep(block.getLong(), decode(block, checksums));
        }
        ProducerStates states = new ProducerStates(limit.max());
        if (hasTransactions) {
            TransactionSection.read(this::next, states.transactions());
        }
        if (hasEvicted) {
            TransactionSection.readEvicted(this::next, states.transactions());
        }
        int computed = (int) crc.getValue();
        require(next(Integer.BYTES).getInt() == computed, "its checksum");
        require(position == size, "its length");

        while (!kept.isEmpty()) {
            Producer oldest = kept.remove();
            states.put(oldest.id, oldest.state);
        }
        states.transactions()
                .abortedIds()
                .forEach(id -> states.noteAbort(id.writerId(), id.number()));
        return states;
    }

    private void keep(long id, ProducerState read) {
        ProducerState state =
                read.earlierBatches() <= limit.freeEarlierBatches()
                        ? read
                        : read.withoutEarlierBatches();
        kept.add(new Producer(id, state));
        limit.count(1, state.earlierBatches());
        if (kept.size() > limit.maxOfOneLog()) {
            limit.count(-1, -kept.remove().state.earlierBatches());
        }
    }

    private static ProducerState decode(ByteBuffer block, ByteBuffer checksums) {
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

    private ByteBuffer nextBlock() throws IOException {
        fill(PRODUCER_BYTES);
        int count =
                piece.order(ByteOrder.LITTLE_ENDIAN)
                        .getInt(piece.position() + PRODUCER_BYTES - Integer.BYTES);
        require(count > 0 && count <= ProducerState.REMEMBERED_BATCHES, "its number of batches");
        return next(PRODUCER_BYTES + count * BATCH_BYTES);
    }

    private ByteBuffer next(int count) throws IOException {
        fill(count);
        byte[] bytes = new byte[count];
        piece.get(bytes);
        position += count;
        crc.update(bytes);
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private void fill(int count) throws IOException {
        if (piece.remaining() < count) {
            source.read(
                    position,
                    piece.clear().limit((int) Math.min(piece.capacity(), size - position)));
            require(piece.flip().remaining() >= count, "its length");
        }
    }

    private static void require(boolean holds, String what) {
        if (!holds) {
            throw new IllegalArgumentException(what + " is wrong");
        }
    }
}
