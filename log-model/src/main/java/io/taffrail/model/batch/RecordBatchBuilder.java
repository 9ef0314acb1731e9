// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.batch;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * Builder that collects records into a batch, for producers and tests. Brokers do not use it. The
 * first record's timestamp becomes the base timestamp. The builder copies the bytes that it gets,
 * and leaves the positions of buffers unchanged. It can be used again after {@link #reset()}. For
 * one thread.
 */
public final class RecordBatchBuilder {
    private final Compression compression;
    private final PayloadWriter payload;
    private long producerId;
    private int producerEpoch;
    private int baseSequence;
    private int recordCount;
    private int lastOffsetDelta = -1;
    private long baseTimestampMs;
    private long maxTimestampMs;

    public RecordBatchBuilder(Compression compression) {
        this(compression, PayloadWriter.FIRST_BYTES);
    }

    /** Creates a builder whose buffer need not grow up to {@code expectedBytes} of records. */
    public RecordBatchBuilder(Compression compression, int expectedBytes) {
        this(compression, expectedBytes, bytes -> Optional.empty());
    }

    /**
     * Creates a builder that grows into the memory of others.
     *
     * @param donors returns a builder with at least the given capacity that nobody uses again
     */
    public RecordBatchBuilder(
            Compression compression,
            int expectedBytes,
            IntFunction<Optional<RecordBatchBuilder>> donors) {
        this.payload =
                new PayloadWriter(
                        expectedBytes, bytes -> donors.apply(bytes).map(donor -> donor.payload));
        this.compression = compression;
    }

    /**
     * Sets the identity of the idempotent producer (KIP-98) and the sequence of the first record.
     */
    @CanIgnoreReturnValue
    public RecordBatchBuilder producer(long id, int epoch, int firstSequence) {
        this.producerId = id;
        this.producerEpoch = epoch;
        this.baseSequence = firstSequence;
        return this;
    }

    /**
     * Adds a record at the end.
     *
     * @param key null if there is none
     * @param value null for a tombstone
     * @throws BatchFullException if the record does not fit into an entry of maximum size; the
     *     batch is then unchanged
     * @throws IllegalArgumentException if the timestamp is too far from the first one, or the key
     *     of a header is not valid text; the batch is then unchanged
     */
    @CanIgnoreReturnValue
    public RecordBatchBuilder append(
            long timestampMs, byte[] key, byte[] value, List<RecordHeader> headers) {
        payload.writeRecord(key, value, headers, deltaOf(timestampMs));
        count(lastOffsetDelta + 1, timestampMs);
        return this;
    }

    /**
     * Adds a record as {@link #append(long, byte[], byte[], List)} does. Key and value are the
     * bytes between position and limit.
     */
    @CanIgnoreReturnValue
    public RecordBatchBuilder append(
            long timestampMs, ByteBuffer key, ByteBuffer value, List<RecordHeader> headers) {
        add(lastOffsetDelta + 1, PayloadWriter.FOLLOWS, timestampMs, key, value, headers);
        return this;
    }

    /** Adds a record with an explicit offset delta, as in compacted batches. */
    @CanIgnoreReturnValue
    public RecordBatchBuilder appendAt(
            int offsetDelta,
            long timestampMs,
            byte[] key,
            byte[] value,
            List<RecordHeader> headers) {
        return appendAt(offsetDelta, timestampMs, wrap(key), wrap(value), headers);
    }

    /**
     * Adds a record as {@link #appendAt(int, long, byte[], byte[], List)} does. Key and value are
     * the bytes between position and limit.
     */
    @CanIgnoreReturnValue
    public RecordBatchBuilder appendAt(
            int offsetDelta,
            long timestampMs,
            ByteBuffer key,
            ByteBuffer value,
            List<RecordHeader> headers) {
        if (offsetDelta <= lastOffsetDelta) {
            throw new IllegalArgumentException(
                    "offset delta "
                            + offsetDelta
                            + " is not above the last one, "
                            + lastOffsetDelta);
        }
        add(offsetDelta, offsetDelta, timestampMs, key, value, headers);
        return this;
    }

    private void add(
            int offsetDelta,
            int explicitOffsetDelta,
            long timestampMs,
            ByteBuffer key,
            ByteBuffer value,
            List<RecordHeader> headers) {
        payload.writeRecord(key, value, headers, deltaOf(timestampMs), explicitOffsetDelta);
        count(offsetDelta, timestampMs);
    }

    private long deltaOf(long timestampMs) {
        long base = recordCount == 0 ? timestampMs : baseTimestampMs;
        long delta = timestampMs - base;
        if (((timestampMs ^ base) & (timestampMs ^ delta)) < 0) {
            throw new IllegalArgumentException(
                    "timestamp " + timestampMs + " is too far from the first one, " + base);
        }
        return delta;
    }

    private void count(int offsetDelta, long timestampMs) {
        maxTimestampMs = recordCount == 0 ? timestampMs : Math.max(maxTimestampMs, timestampMs);
        baseTimestampMs = recordCount == 0 ? timestampMs : baseTimestampMs;
        lastOffsetDelta = offsetDelta;
        recordCount++;
    }

    public int recordCount() {
        return recordCount;
    }

    /** Returns the size of the records before compression. */
    public int payloadBytes() {
        return payload.size();
    }

    /** Returns the size of the memory for records. It never shrinks. */
    public int capacityBytes() {
        return payload.capacity();
    }

    /**
     * Returns a batch of all records so far. It does not share memory with this builder.
     *
     * @throws IllegalStateException if there is no record
     */
    public ProducedBatch build() {
        return build(compressed());
    }

    /**
     * Returns a batch as {@link #build()} does, but without copying uncompressed records. It is
     * valid until the next {@link #reset()}.
     */
    public ProducedBatch view() {
        return compression == Compression.NONE ? build(payload.view()) : build();
    }

    private ProducedBatch build(ByteBuffer records) {
        if (recordCount == 0) {
            throw new IllegalStateException("cannot build a batch without records");
        }
        return ProducedBatch.builder()
                .compression(compression)
                .flags(TransactionMarkers.flagsOfBatches(producerId))
                .lastOffsetDelta(lastOffsetDelta)
                .recordCount(recordCount)
                .baseTimestampMs(baseTimestampMs)
                .maxTimestampMs(maxTimestampMs)
                .producer(producerId, producerEpoch, baseSequence)
                .records(records)
                .build();
    }

    private ByteBuffer compressed() {
        ByteBuffer plain = payload.view();
        return compression == Compression.NONE
                ? ByteBuffer.allocate(plain.remaining())
                        .put(plain)
                        .flip() // copied, because the next batch reuses the payload
                : compression.compress(plain);
    }

    /** Removes all records, and keeps codec and producer. */
    @CanIgnoreReturnValue
    public RecordBatchBuilder reset() {
        payload.clear();
        recordCount = 0;
        lastOffsetDelta = -1;
        return this;
    }

    private static ByteBuffer wrap(byte[] bytes) {
        return bytes == null ? null : ByteBuffer.wrap(bytes);
    }
}
