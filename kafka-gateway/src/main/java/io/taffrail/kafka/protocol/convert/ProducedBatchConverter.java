// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.convert;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.CorruptRecordsException;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.RecordHeader;
import io.taffrail.model.batch.TransactionMarkers;
import io.taffrail.model.batch.WriterIds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.internals.ByteUtils;

/**
 * Checks a record batch from a Kafka producer, and converts it to Taffrail's format. The result is
 * exactly one batch, so that the write stays atomic.
 */
public final class ProducedBatchConverter {
    /** A header of two bytes becomes objects of over a hundred. */
    static final int MAX_HEADERS = 10_000;

    private static final int MAGIC_OFFSET = 16;
    private static final int CHUNK_BYTES = 8 << 10;

    /**
     * Start of Snappy data in blocks, as Kafka's Java client writes it. Two versions of four bytes
     * follow.
     */
    private static final ByteBuffer SNAPPY_BLOCKS =
            ByteBuffer.wrap(new byte[] {(byte) 0x82, 'S', 'N', 'A', 'P', 'P', 'Y', 0})
                    .asReadOnlyBuffer();

    private ProducedBatchConverter() {}

    /**
     * Converts the records of one partition.
     *
     * @param maxBytes maximum size of the records without compression
     */
    public static ProducedBatch convert(MemoryRecords records, int maxBytes)
            throws RefusedException {
        ByteBuffer bytes = records.buffer().slice();
        if (bytes.remaining() <= MAGIC_OFFSET || bytes.get(MAGIC_OFFSET) != 2) {
            throw invalid("expected a batch of Kafka's format 2");
        }
        try {
            DefaultRecordBatch batch = (DefaultRecordBatch) records.firstBatch();
            if (batch == null || batch.sizeInBytes() != bytes.remaining()) {
                throw invalid("expected exactly one whole batch for each partition");
            }
            batch.ensureValid();
            if (batch.isControlBatch()) {
                throw invalid("only brokers write control batches");
            }
            if (batch.isTransactional()
                    && !(batch.hasProducerId()
                            && WriterIds.isWriter(
                                    KafkaTransactionTranslator.fromKafka(batch.producerId())))) {
                throw invalid(
                        "a batch of a transaction needs the producer id of its transactional.id");
            }
            Compression codec = Compression.valueOf(batch.compressionType().name());
            return build(
                    batch,
                    codec,
                    decompress(
                            codec,
                            bytes.position(DefaultRecordBatch.RECORD_BATCH_OVERHEAD),
                            maxBytes));
        } catch (CorruptRecordsException e) {
            throw new RefusedException(e.failure());
        } catch (KafkaException
                | BufferUnderflowException
                | IllegalArgumentException
                | IndexOutOfBoundsException
                | IOException e) {
            throw invalid("the batch is malformed: " + e.getMessage());
        }
    }

    private static ByteBuffer decompress(Compression codec, ByteBuffer compressed, int maxBytes)
            throws IOException {
        int at = compressed.position();
        if (codec != Compression.SNAPPY
                || compressed.remaining() < 2 * Long.BYTES
                || !compressed.slice(at, Long.BYTES).equals(SNAPPY_BLOCKS)) {
            return codec.decompress(compressed, maxBytes);
        }
        ByteArrayOutputStream plain = new ByteArrayOutputStream();
        compressed.position(at + 2 * Long.BYTES);
        // One buffer for all blocks, because a request can contain millions of tiny ones.
        byte[] chunk = new byte[CHUNK_BYTES];
        while (compressed.hasRemaining()) {
            ByteBuffer block = slice(compressed, compressed.getInt());
            try (InputStream in = codec.decompressing(block, maxBytes - plain.size())) {
                for (int read = in.read(chunk); read >= 0; read = in.read(chunk)) {
                    plain.write(chunk, 0, read);
                }
            }
        }
        return ByteBuffer.wrap(plain.toByteArray());
    }

    /**
     * Reads the records here, because Kafka's reader allocates as many headers as a record claims.
     */
    private static ProducedBatch build(
            DefaultRecordBatch batch, Compression codec, ByteBuffer plain)
            throws RefusedException, CharacterCodingException {
        int count = batch.countOrNull();
        if (count < 1
                || count > plain.remaining()
                || batch.lastOffset() - batch.baseOffset() != count - 1) {
            throw invalid("the batch has a wrong number of records");
        }
        RecordBatchBuilder builder = new RecordBatchBuilder(codec, plain.remaining() + 3 * count);
        if (batch.isTransactional()) {
            builder.producer(
                    KafkaTransactionTranslator.fromKafka(batch.producerId()),
                    TransactionMarkers.STAGED,
                    batch.baseSequence());
        } else if (batch.hasProducerId()) {
            builder.producer(batch.producerId(), batch.producerEpoch(), batch.baseSequence());
        }
        for (int i = 0; i < count; i++) {
            int length = ByteUtils.readVarint(plain);
            int end = plain.position() + length;
            plain.get(); // attributes, of which there are none
            long timestampMs = batch.baseTimestamp() + ByteUtils.readVarlong(plain);
            int offsetDelta = ByteUtils.readVarint(plain);
            builder.append(timestampMs, nullable(plain), nullable(plain), headers(plain));
            if (offsetDelta != i || plain.position() != end) {
                throw invalid("record " + i + " has a wrong offset or length");
            }
        }
        if (plain.hasRemaining()) {
            throw invalid("bytes follow the last record");
        }
        return builder.view();
    }

    private static List<RecordHeader> headers(ByteBuffer plain)
            throws RefusedException, CharacterCodingException {
        int count = ByteUtils.readVarint(plain);
        if (count == 0) {
            return List.of();
        }
        if (count < 0 || count > MAX_HEADERS) {
            throw invalid(
                    "a record has %d headers, but at most %d are allowed"
                            .formatted(count, MAX_HEADERS));
        }
        List<RecordHeader> headers = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            String key =
                    StandardCharsets.UTF_8
                            .newDecoder()
                            .decode(slice(plain, ByteUtils.readVarint(plain)))
                            .toString();
            ByteBuffer value = nullable(plain);
            headers.add(
                    value == null ? RecordHeader.withoutValue(key) : new RecordHeader(key, value));
        }
        return headers;
    }

    private static ByteBuffer nullable(ByteBuffer from) {
        int length = ByteUtils.readVarint(from);
        return length < 0 ? null : slice(from, length);
    }

    private static ByteBuffer slice(ByteBuffer from, int length) {
        ByteBuffer part = from.slice(from.position(), length);
        from.position(from.position() + length);
        return part;
    }

    private static RefusedException invalid(String why) {
        return new RefusedException(LogFailure.of(LogError.INVALID_BATCH, why));
    }
}
