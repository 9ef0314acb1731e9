// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.util.List;
import org.junit.jupiter.api.Test;

class ConvertedBatchTest {
    private final ProducedBatch plain = batch(Compression.NONE);

    private static ProducedBatch batch(Compression codec) {
        return new RecordBatchBuilder(codec)
                .producer(7, 3, 40)
                .append(10, null, new byte[500], List.of())
                .append(12, null, new byte[500], List.of())
                .build();
    }

    @Test
    void aBatchThatOutgrewTheLimitChangesOnlyItsCodec() {
        assertThat(new ConvertedBatch(plain, 1_012).within(1_000))
                .usingRecursiveComparison()
                .isEqualTo(batch(Compression.GZIP));
    }

    @Test
    void aBatchThatFitsOrWasSentTooLargeOrHasACodecStays() {
        ProducedBatch compressed = batch(Compression.LZ4);

        assertThat(new ConvertedBatch(plain, 1_000).within(plain.entryBytes())).isSameAs(plain);
        assertThat(new ConvertedBatch(plain, 1_013).within(1_000)).isSameAs(plain);
        assertThat(new ConvertedBatch(compressed, 90).within(90)).isSameAs(compressed);
    }
}
