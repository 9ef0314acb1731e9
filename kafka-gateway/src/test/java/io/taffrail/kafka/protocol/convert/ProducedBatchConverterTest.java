// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.convert;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.model.LogError;
import io.taffrail.model.RefusedException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.zip.CRC32C;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ProducedBatchConverterTest {
    private static final int MAX_BYTES = 1 << 20;

    private static MemoryRecords batch(CompressionType codec, SimpleRecord... records) {
        return MemoryRecords.withRecords(
                org.apache.kafka.common.compress.Compression.of(codec).build(), records);
    }

    private static void assertRefused(MemoryRecords records, LogError error) {
        assertThatThrownBy(() -> ProducedBatchConverter.convert(records, MAX_BYTES))
                .isInstanceOfSatisfying(
                        RefusedException.class,
                        refused -> assertThat(refused.failure().error()).isEqualTo(error));
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void refusesABatchThatInflatesBeyondTheLimit(CompressionType codec) {
        assertRefused(
                batch(codec, new SimpleRecord(new byte[MAX_BYTES])), LogError.BATCH_TOO_LARGE);
    }

    @Test
    void refusesTooManyHeaders() {
        Header[] headers =
                Collections.nCopies(
                                ProducedBatchConverter.MAX_HEADERS + 1,
                                new org.apache.kafka.common.header.internals.RecordHeader("", null))
                        .toArray(Header[]::new);
        assertRefused(
                batch(CompressionType.NONE, new SimpleRecord(0, new byte[0], new byte[0], headers)),
                LogError.INVALID_BATCH);
    }

    @Test
    void refusesAWrongChecksumAndASecondBatch() {
        ByteBuffer one = batch(CompressionType.NONE, new SimpleRecord(new byte[9])).buffer();
        assertRefused(
                MemoryRecords.readableRecords(
                        ByteBuffer.allocate(2 * one.remaining())
                                .put(one.duplicate())
                                .put(one.duplicate())
                                .flip()),
                LogError.INVALID_BATCH);
        assertRefused(
                MemoryRecords.readableRecords(one.put(one.limit() - 3, (byte) 1)),
                LogError.INVALID_BATCH);
    }

    @ParameterizedTest
    @EnumSource(CompressionType.class)
    void answersEveryChangedByteWithABatchOrARefusal(CompressionType codec) {
        Header[] headers = {
            new org.apache.kafka.common.header.internals.RecordHeader("name", new byte[2])
        };
        ByteBuffer original =
                batch(
                                codec,
                                new SimpleRecord(1, new byte[3], new byte[40], headers),
                                new SimpleRecord(2, new byte[5]))
                        .buffer();
        int refusals = 0;
        for (int at = 0; at < original.remaining(); at++) {
            for (int value : new int[] {0, 1, 0x7f, 0x80, 0xff}) {
                ByteBuffer changed =
                        ByteBuffer.allocate(original.remaining())
                                .put(original.duplicate())
                                .flip()
                                .put(at, (byte) value);
                CRC32C checksum = new CRC32C();
                checksum.update(
                        changed.duplicate()
                                .position(DefaultRecordBatch.CRC_OFFSET + Integer.BYTES));
                try {
                    assertThat(
                                    ProducedBatchConverter.convert(
                                                    MemoryRecords.readableRecords(
                                                            changed.putInt(
                                                                    DefaultRecordBatch.CRC_OFFSET,
                                                                    (int) checksum.getValue())),
                                                    MAX_BYTES)
                                            .recordCount())
                            .isEqualTo(2);
                } catch (RefusedException e) {
                    refusals++;
                }
            }
        }
        assertThat(refusals).isPositive();
    }
}
