// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark;

import io.taffrail.logstore.CompactionPolicy;
import io.taffrail.logstore.FlushPolicy;
import io.taffrail.logstore.LogCompactor;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.Clock;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntUnaryOperator;

/**
 * Bytes that compaction writes for each appended byte, with the policy and the memory of a broker.
 * It loads a table with new keys, and then appends four times its size in updates and deletes of
 * random keys. Each table's size of appends stands for four days, so tombstones expire between the
 * passes.
 */
final class TableScenario implements Scenario {
    private static final int VALUE_BYTES = 240;
    private static final int RECORD_BYTES = 256;
    private static final int BATCH_RECORDS = 256;
    private static final int MEMORY_BYTES = 64 << 20;

    @Override
    public void run(Settings settings, Consumer<Finding> findings) throws Exception {
        int keys = settings.logBytes() / RECORD_BYTES;
        for (int segmentBytes : new int[] {settings.logBytes(), settings.logBytes() / 16}) {
            try (Workspace workspace = Workspace.in(settings.directory())) {
                CompactionPolicy policy =
                        new CompactionPolicy(0.5, Duration.ofMillis(Long.MAX_VALUE));
                Table table =
                        new Table(
                                workspace,
                                LogConfig.DEFAULT
                                        .withFlush(FlushPolicy.OS)
                                        .withSegmentBytes(segmentBytes)
                                        .withCompaction(Duration.ofDays(1))
                                        .withCompactionPolicy(policy),
                                keys);
                String segments = ", segments of %,d KiB".formatted(segmentBytes >> 10);
                Random random = new Random(1);
                findings.accept(
                        table.append(
                                "table, new keys" + segments, keys, number -> number, () -> false));
                findings.accept(
                        table.append(
                                "table, changes" + segments,
                                4 * keys,
                                number -> random.nextInt(keys),
                                () -> random.nextInt(10) == 0));
                workspace.discard(table.log);
            }
        }
    }

    /** Compacted log whose time passes with its appends. */
    private static final class Table implements Clock {
        private final PartitionLog log;
        private final long batchMs;
        private final AtomicLong time = new AtomicLong();

        Table(Workspace workspace, LogConfig config, int keys) throws IOException {
            this.batchMs = Duration.ofDays(4).toMillis() * BATCH_RECORDS / keys;
            this.log = workspace.newLog(config, this);
        }

        @Override
        public long wallMs() {
            return time.get();
        }

        @Override
        public long nanoTime() {
            return System.nanoTime();
        }

        Finding append(String what, int records, IntUnaryOperator keyOf, BooleanSupplier deletes)
                throws IOException {
            byte[] value = new byte[VALUE_BYTES];
            double appended = 0;
            double written = 0;
            for (int first = 0; first < records; first += BATCH_RECORDS) {
                long nowMs = time.addAndGet(batchMs);
                RecordBatchBuilder builder = new RecordBatchBuilder(Compression.NONE);
                for (int number = first; number < first + BATCH_RECORDS; number++) {
                    byte[] key =
                            ByteBuffer.allocate(Long.BYTES)
                                    .putLong(keyOf.applyAsInt(number))
                                    .array();
                    builder.append(nowMs, key, deletes.getAsBoolean() ? null : value, List.of());
                }
                ProducedBatch batch = builder.build();
                AppendScenario.appendOne(log, batch);
                log.advanceHighWatermark(log.logEndOffset());
                appended += batch.entryBytes();
                written +=
                        (double)
                                new LogCompactor(log, MEMORY_BYTES)
                                        .run(nowMs, Long.MAX_VALUE)
                                        .bytesWritten();
            }
            if (log.compactedEndOffset() == 0) {
                throw new IllegalStateException("no pass has run in: " + what);
            }
            return Finding.of(
                    what,
                    "MB",
                    new Samples(List.of(appended / 1e6)),
                    new Samples(List.of(written / 1e6)));
        }
    }
}
