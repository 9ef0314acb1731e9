// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.ProducerSettings;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class BatchBuildersTest {
    private static final int PARTITIONS = 1_000;
    private static final int BATCH_BYTES = 64 << 10;
    private static final int BUFFER_BYTES = 1 << 20;
    private static final int FULL = BATCH_BYTES - 100;

    private final BatchBuilders builders =
            new BatchBuilders(
                    ProducerSettings.defaults()
                            .withBatchBytes(BATCH_BYTES)
                            .withMaxBufferedBytes(BUFFER_BYTES),
                    () -> PARTITIONS);

    private RecordBatchBuilder batchOf(int bytes) {
        return builders.take(bytes).append(0, null, new byte[bytes], List.of());
    }

    private static long capacity(List<RecordBatchBuilder> all) {
        return all.stream().mapToLong(RecordBatchBuilder::capacityBytes).sum();
    }

    @Test
    void aPartitionThatFillsItsBatchesUsesTheSameMemoryAgain() {
        RecordBatchBuilder first = batchOf(FULL);
        builders.giveBack(first);

        assertThat(builders.take(FULL)).isSameAs(first);
        assertThat(first.recordCount()).isZero();
    }

    @Test
    void quietPartitionsDoNotCollectTheMemoryOfABusyOne() {
        List<RecordBatchBuilder> open = new ArrayList<>();
        for (int partition = 1; partition < PARTITIONS; partition++) {
            builders.giveBack(batchOf(FULL));
            open.add(batchOf(100));
        }

        assertThat(capacity(open)).isLessThan(BUFFER_BYTES);
    }

    @Test
    void emptyBatchesOfAllPartitionsStayNearTheSizeOfTheBuffer() {
        Stream.generate(() -> batchOf(FULL)).limit(PARTITIONS).toList().forEach(builders::giveBack);

        var open = Stream.generate(() -> builders.take(FULL)).limit(PARTITIONS).toList();

        assertThat(capacity(open)).isLessThanOrEqualTo(3L * BUFFER_BYTES);
    }

    @Test
    void aBatchThatOutgrowsItsMemoryMovesIntoASpareWithItsRecords() {
        BatchBuilders ofOne = new BatchBuilders(ProducerSettings.defaults(), () -> 1);
        RecordBatchBuilder spare = ofOne.take(0).append(0, null, new byte[200_000], List.of());
        ofOne.giveBack(spare);
        RecordBatchBuilder growing = ofOne.take(0);
        RecordBatchBuilder usual = new RecordBatchBuilder(Compression.NONE);

        for (int i = 0; i < 40; i++) {
            byte[] value = new byte[1_000];
            Arrays.fill(value, (byte) i);
            growing.append(i, null, value, List.of());
            usual.append(i, null, value, List.of());
        }

        assertThat(growing.capacityBytes()).isEqualTo(spare.capacityBytes());
        assertThat(growing.view().records()).isEqualTo(usual.view().records());
        assertThat(ofOne.take(200_000)).isNotSameAs(spare);
    }

    @Test
    void theMemoryOfAHugeRecordIsNotKept() {
        RecordBatchBuilder huge = batchOf(10 * BATCH_BYTES);
        builders.giveBack(huge);

        assertThat(builders.take(FULL)).isNotSameAs(huge);
    }

    @Test
    void partitionsThatFillTheirShareOfTheBufferUseTheSameMemoryAgain() {
        BatchBuilders ofDefaults = new BatchBuilders(ProducerSettings.defaults(), () -> PARTITIONS);
        int share = ProducerSettings.defaults().maxBufferedBytes() / PARTITIONS;
        RecordBatchBuilder first =
                ofDefaults.take(share).append(0, null, new byte[share], List.of());
        ofDefaults.giveBack(first);

        assertThat(ofDefaults.take(100)).isNotSameAs(first);
        assertThat(ofDefaults.take(share)).isSameAs(first);
    }
}
