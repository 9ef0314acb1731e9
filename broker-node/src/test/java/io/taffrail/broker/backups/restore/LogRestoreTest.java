// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.RecordBatchLayout;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class LogRestoreTest {
    private static final ProducedBatch BATCH =
            new RecordBatchBuilder(Compression.NONE)
                    .append(0, null, new byte[1], List.of())
                    .build();

    private static ByteBuffer entriesAt(long... appendTimesMs) {
        ByteBuffer entries = ByteBuffer.allocate(appendTimesMs.length * BATCH.entryBytes());
        for (long timeMs : appendTimesMs) {
            int at = entries.position();
            BATCH.writeHeader(entries);
            entries.put(BATCH.records());
            entries.duplicate()
                    .order(ByteOrder.LITTLE_ENDIAN)
                    .putLong(at + RecordBatchLayout.APPEND_TIME_POSITION, timeMs);
        }
        return entries.flip();
    }

    @Test
    void noRunSpansTheAgeOfASegment() {
        assertThat(LogRestore.runs(entriesAt(1, 5, 10, 11, 20, 21, 99), Duration.ofMillis(10)))
                .containsExactly(
                        entriesAt(1, 5, 10), entriesAt(11, 20), entriesAt(21), entriesAt(99));
    }
}
