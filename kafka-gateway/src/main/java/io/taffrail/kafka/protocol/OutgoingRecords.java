// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.RecordBatch;
import io.taffrail.kafka.cluster.Reads;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.CorruptRecordsException;
import io.taffrail.model.batch.RecordCursor;
import io.taffrail.model.batch.RecordHeader;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecordsBuilder;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Converter of fetched batches into Kafka's. Each keeps its codec, offsets and leader epoch. The
 * records are written here, because Kafka's builder copies a read-only value one byte at a time.
 */
final class OutgoingRecords implements Reads.Converter {
    private static final byte FORMAT = 2;
    private static final int NONE = -1;
    private static final int HEADER_BYTES = DefaultRecordBatch.RECORD_BATCH_OVERHEAD;

    /** Room for the marker of a gap. */
    private static final int GAP_BYTES = 2 * HEADER_BYTES;

    /** Usual growth of a record, mostly by its offset. */
    private static final int GROWTH_BYTES = 4;

    /** Offsets and times of the records of one batch that are sent. */
    private static final class Span {
        int count;
        long firstOffset;
        long lastOffset;
        long firstMs;
        long maxMs = NONE;

        void add(long offset, long timestampMs) {
            if (count++ == 0) {
                firstOffset = offset;
                firstMs = timestampMs;
            }
            lastOffset = offset;
            maxMs = Math.max(maxMs, timestampMs);
        }
    }

    private final int maxBytes;

    /** Creates a converter for batches whose records have at most this size without compression. */
    OutgoingRecords(int maxBytes) {
        this.maxBytes = maxBytes;
    }

    @Override
    public ByteBuffer convert(FetchResponse response, long fromOffset, boolean usesAppendTime)
            throws RefusedException {
        ByteBufferOutputStream out =
                new ByteBufferOutputStream(
                        GAP_BYTES
                                + response.getBatchesList().stream()
                                        .mapToInt(
                                                batch ->
                                                        HEADER_BYTES
                                                                + batch.getRecords().size()
                                                                + GROWTH_BYTES
                                                                        * batch.getRecordCount())
                                        .sum());
        long endOffset = fromOffset;
        for (RecordBatch batch : response.getBatchesList()) {
            if (batch.getRecordCount() > 0) {
                endOffset = append(out, batch, endOffset, usesAppendTime);
            }
        }
        if (endOffset < response.getNext().getOffset()) {
            appendGap(out, response.getNext());
        }
        ByteBuffer converted = out.buffer().flip();
        // Budgets count only the content, and most of the first batch may have been left out.
        return converted.capacity() > 2 * converted.limit() + GAP_BYTES
                ? ByteBuffer.allocate(converted.limit()).put(converted).flip()
                : converted;
    }

    /** Appends the records from an offset on. Returns the offset after the last one. */
    private long append(
            ByteBufferOutputStream out, RecordBatch batch, long fromOffset, boolean usesAppendTime)
            throws RefusedException {
        Compression codec = Compression.byId(batch.getCompressionValue()).orElseThrow();
        CompressionType type = CompressionType.valueOf(codec.name());
        ByteBuffer stored = decompress(codec, batch);
        int start = out.position();
        out.position(start + HEADER_BYTES);
        ByteBufferOutputStream plain =
                codec == Compression.NONE
                        ? out
                        : new ByteBufferOutputStream(
                                stored.remaining() + GROWTH_BYTES * batch.getRecordCount());
        Span span = writeRecords(plain, batch, new RecordCursor(stored), fromOffset);
        if (span.count == 0) {
            out.position(start);
            return fromOffset;
        }
        if (codec != Compression.NONE) {
            compress(type, plain.buffer(), out);
        }
        int end = out.position();
        DefaultRecordBatch.writeHeader(
                out.buffer().position(start),
                span.firstOffset,
                (int) (span.lastOffset - span.firstOffset),
                end - start,
                FORMAT,
                type,
                usesAppendTime ? TimestampType.LOG_APPEND_TIME : TimestampType.CREATE_TIME,
                span.firstMs,
                usesAppendTime ? batch.getAppendTimeMs() : span.maxMs,
                NONE,
                (short) NONE,
                NONE,
                false,
                false,
                false,
                batch.getLeaderEpoch(),
                span.count);
        out.position(end);
        return span.lastOffset + 1;
    }

    private ByteBuffer decompress(Compression codec, RecordBatch batch) throws RefusedException {
        try {
            return codec.decompress(batch.getRecords().asReadOnlyByteBuffer(), maxBytes);
        } catch (CorruptRecordsException e) {
            throw tooLarge(
                    "the batch at offset %d cannot be converted: %s"
                            .formatted(batch.getBaseOffset(), e.getMessage()));
        }
    }

    private static void compress(
            CompressionType type, ByteBuffer plain, ByteBufferOutputStream out) {
        try (OutputStream compressing = kafkaCodec(type).wrapForOutput(out, FORMAT)) {
            compressing.write(plain.array(), plain.arrayOffset(), plain.position());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static Span writeRecords(
            ByteBufferOutputStream out, RecordBatch batch, RecordCursor record, long fromOffset)
            throws RefusedException {
        Span span = new Span();
        while (record.next()) {
            long offset = batch.getBaseOffset() + record.offsetDelta();
            if (record.headerCount() > IncomingRecords.MAX_HEADERS) {
                throw tooLarge(
                        "the record at offset %d has more than %d headers"
                                .formatted(offset, IncomingRecords.MAX_HEADERS));
            }
            if (offset >= fromOffset) {
                // Kafka has no times before 1970, and -1 means that a record has none.
                long timestampMs =
                        Math.max(NONE, batch.getBaseTimestampMs() + record.timestampDeltaMs());
                span.add(offset, timestampMs);
                writeRecord(
                        out, record, (int) (offset - span.firstOffset), timestampMs - span.firstMs);
            }
        }
        return span;
    }

    private static void writeRecord(
            ByteBufferOutputStream out,
            RecordCursor record,
            int offsetDelta,
            long timestampDeltaMs) {
        ByteBuffer key = record.key();
        ByteBuffer value = record.value();
        List<ByteBuffer> headers =
                record.headerCount() == 0 ? List.of() : fieldsOf(record.headers());
        int size =
                1
                        + ByteUtils.sizeOfVarlong(timestampDeltaMs)
                        + ByteUtils.sizeOfVarint(offsetDelta)
                        + sizeOf(key)
                        + sizeOf(value)
                        + ByteUtils.sizeOfVarint(record.headerCount());
        for (ByteBuffer field : headers) {
            size += sizeOf(field);
        }
        out.ensureRemaining(ByteUtils.sizeOfVarint(size) + size);
        ByteBuffer to = out.buffer();
        ByteUtils.writeVarint(size, to);
        to.put((byte) 0); // attributes, of which there are none
        ByteUtils.writeVarlong(timestampDeltaMs, to);
        ByteUtils.writeVarint(offsetDelta, to);
        write(key, to);
        write(value, to);
        ByteUtils.writeVarint(record.headerCount(), to);
        for (ByteBuffer field : headers) {
            write(field, to);
        }
    }

    /** Returns the key and the value of each header. A value may be null. */
    private static List<ByteBuffer> fieldsOf(List<RecordHeader> headers) {
        List<ByteBuffer> fields = new ArrayList<>(2 * headers.size());
        for (RecordHeader header : headers) {
            fields.add(ByteBuffer.wrap(header.key().getBytes(StandardCharsets.UTF_8)));
            fields.add(header.hasValue() ? header.value() : null);
        }
        return fields;
    }

    private static int sizeOf(ByteBuffer nullable) {
        return nullable == null
                ? 1
                : ByteUtils.sizeOfVarint(nullable.remaining()) + nullable.remaining();
    }

    private static void write(ByteBuffer nullable, ByteBuffer to) {
        ByteUtils.writeVarint(nullable == null ? NONE : nullable.remaining(), to);
        if (nullable != null) {
            to.put(nullable);
        }
    }

    /**
     * Moves the client past offsets without records, which compaction and transactions leave. This
     * is a marker of a transaction, which all clients skip, because some of them stall at an empty
     * batch.
     */
    private static void appendGap(ByteBufferOutputStream out, Position next) {
        try (MemoryRecordsBuilder builder =
                new MemoryRecordsBuilder(
                        out,
                        FORMAT,
                        kafkaCodec(CompressionType.NONE),
                        TimestampType.CREATE_TIME,
                        next.getOffset() - 1,
                        NONE,
                        0,
                        (short) 0,
                        NONE,
                        true,
                        true,
                        next.hasLeaderEpoch() ? next.getLeaderEpoch() : NONE,
                        Integer.MAX_VALUE)) {
            builder.appendEndTxnMarker(0, new EndTransactionMarker(ControlRecordType.COMMIT, 0));
        }
    }

    private static org.apache.kafka.common.compress.Compression kafkaCodec(CompressionType type) {
        return org.apache.kafka.common.compress.Compression.of(type).build();
    }

    private static RefusedException tooLarge(String why) {
        return new RefusedException(LogFailure.of(LogError.BATCH_TOO_LARGE, why));
    }
}
