// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.TestLogs.batch;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.files.Checksum;
import io.taffrail.logstore.producer.ProducerSnapshot;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.model.batch.RecordHeader;
import io.taffrail.model.tier.BackupMetadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that a batch with used sequences is acknowledged only if it has the stored records. */
class ProducerRetryCheckTest {
    private static final String APPENDED = "Appended";
    private static final String DUPLICATE = "Duplicate";
    private static final String DIFFERENT = "OUT_OF_ORDER_SEQUENCE";
    private static final String UNKNOWN = "SEQUENCE_ALREADY_USED";

    @TempDir Path directory;
    private PartitionLog log;

    @BeforeEach
    void open() throws IOException {
        log = TestLogs.open(directory.resolve("log"), LogConfig.DEFAULT.withSegmentBytes(4096));
    }

    @AfterEach
    void close() throws IOException {
        assertThat(log.openSlices()).isZero();
        log.close();
    }

    @Test
    void refusesOtherKeysValuesHeadersAndTimestamps() throws IOException {
        send(batch(7, 0, 0, "k=a"));
        for (ProducedBatch other :
                List.of(
                        batch(7, 0, 0, "k=b"),
                        batch(7, 0, 0, "j=a"),
                        batch(7, 0, 0, "a"),
                        batch(7, 0, 0, "k="),
                        withHeaders(Compression.NONE, ""),
                        timed(Compression.NONE, 0, 1001))) {
            assertThat(send(other)).containsExactly(DIFFERENT);
        }
        assertThat(send(batch(7, 0, 0, "k=a"))).containsExactly(DUPLICATE);
    }

    @Test
    void aProducerThatCountsFromZeroAfterARestoreNeedsANewEpoch() throws IOException {
        send(batch(7, 0, 0, "ping"), batch(7, 0, 1, "second"));
        int restored = log.epochOf(0).orElseThrow() + BackupMetadata.EPOCH_MARGIN;

        assertThat(log.appendAsLeader(batch(7, 0, 0, "ping"), restored))
                .isInstanceOfSatisfying(
                        AppendResult.Rejected.class,
                        rejected -> assertThat(rejected.error().name()).isEqualTo(DIFFERENT));
        assertThat(log.appendAsLeader(batch(7, 0, 1, "second"), restored))
                .isInstanceOf(AppendResult.Duplicate.class);
        assertThat(log.appendAsLeader(batch(7, 1, 0, "ping"), restored))
                .isInstanceOf(AppendResult.Appended.class);
        assertThat(log.appendAsLeader(batch(7, 1, 0, "ping"), restored))
                .isInstanceOf(AppendResult.Duplicate.class);
    }

    @Test
    void aProducerThatCannotStartAgainContinuesAfterARestoreButSkipsNothingElse()
            throws IOException {
        send(batch(7, 0, 0, "kept"));
        int before = log.epochOf(0).orElseThrow();
        int restored = before + BackupMetadata.EPOCH_MARGIN;
        ProducedBatch later = batch(7, 0, 9, "later").withAnyFirstSequence();

        assertThat(log.appendAsLeader(later, before)).isInstanceOf(AppendResult.Rejected.class);
        assertThat(log.appendAsLeader(later, restored)).isInstanceOf(AppendResult.Appended.class);
        assertThat(log.appendAsLeader(batch(7, 0, 20, "gap").withAnyFirstSequence(), restored))
                .isInstanceOf(AppendResult.Rejected.class);
    }

    @Test
    void appendsWhatPrecedesARefusedBatchAndNothingAfterIt() throws IOException {
        send(batch(7, 0, 0, "a"));
        assertThat(send(batch(7, 0, 0, "a"), batch("b"), batch(7, 0, 0, "x"), batch("c")))
                .containsExactly(DUPLICATE, APPENDED, DIFFERENT);
        assertThat(TestLogs.read(log, 0)).containsExactly("0:a", "1:b");
    }

    @Test
    void comparesTheBatchesOfOneRequest() throws IOException {
        assertThat(send(batch(7, 0, 0, "a"), batch(7, 0, 0, "a"), batch(7, 0, 0, "b")))
                .containsExactly(APPENDED, DUPLICATE, UNKNOWN);
    }

    @Test
    void acceptsARetryThatIsDividedOrCompressedDifferently() throws IOException {
        send(timed(Compression.GZIP, 0, 1, 2, 3), batch("other"), timed(Compression.NONE, 3, 4, 5));
        assertThat(
                        send(
                                timed(Compression.NONE, 0, 1, 2, 3),
                                timed(Compression.NONE, 1, 2),
                                timed(Compression.GZIP, 2, 3, 4),
                                timed(Compression.NONE, 2, 3, 9)))
                .containsExactly(DUPLICATE, DUPLICATE, DUPLICATE, DIFFERENT);
    }

    @Test
    void acceptsARetryWhoseTimestampsABrokerFilledIn() throws IOException {
        long now = System.currentTimeMillis();
        send(timed(Compression.NONE, 0, now, now), timed(Compression.NONE, 2, 5, now));
        assertThat(send(timed(Compression.NONE, 2, 5, now + 900))).containsExactly(DUPLICATE);
        deleteAll();
        assertThat(send(timed(Compression.NONE, 0, now + 900, now + 900)))
                .containsExactly(DUPLICATE);
    }

    @Test
    void findsOriginalsThatAreNoLongerRemembered() throws IOException {
        List<ProducedBatch> originals = new ArrayList<>();
        for (int i = 0; i < 100; i++) {
            originals.add(batch(7, 0, 2 * i, "a" + i, "b"));
            send(originals.get(i), batch(8, 0, 2 * i, "c", "d"));
        }
        assertThat(send(originals.toArray(ProducedBatch[]::new)))
                .hasSize(100)
                .containsOnly(DUPLICATE);
        assertThat(send(batch(7, 0, 2, "c", "d"))).containsExactly(DIFFERENT);
        deleteAll();
        assertThat(send(originals.get(1))).containsExactly(UNKNOWN);
    }

    @Test
    void comparesWithDeletedRecordsAfterARestartAndOnANewReplica() throws IOException {
        send(batch(7, 0, 0, "a"));
        deleteAll();
        log.close();
        open();
        assertThat(send(batch(7, 0, 0, "a"), batch(7, 0, 0, "b")))
                .containsExactly(DUPLICATE, UNKNOWN);

        RestartPoint start = log.restartPoint();
        log.close();
        log = TestLogs.open(directory.resolve("replica"), LogConfig.DEFAULT);
        log.restartAt(start);
        assertThat(send(batch(7, 0, 0, "a"), batch(7, 0, 0, "b")))
                .containsExactly(DUPLICATE, UNKNOWN);
    }

    @Test
    void compactionLeavesFewSnapshotsAndTheyKnowTheProducers() throws IOException {
        log.reconfigure(log.config().withCompaction(Duration.ZERO));
        send(batch(7, 0, 0, "k=1"));
        for (int pass = 0; pass < 30; pass++) {
            send(batch("k=" + "x".repeat(3000)));
            log.flush();
            log.advanceHighWatermark(log.logEndOffset());
            new LogCompactor(log, 1 << 16).run(System.currentTimeMillis(), 0);
        }
        log.close();
        try (Stream<Path> files = Files.list(log.directory())) {
            assertThat(files.filter(file -> file.toString().endsWith(".producers")))
                    .hasSizeLessThan(8);
        }

        open();
        assertThat(send(batch(7, 0, 0, "k=1"), batch(7, 0, 1, "k=2")))
                .containsExactly(DUPLICATE, APPENDED);
    }

    @Test
    void comparesWithCompactedRecords() throws IOException {
        log.reconfigure(log.config().withCompaction(Duration.ZERO));
        send(batch(7, 0, 0, "k=1", "j=1"), batch("k=2"));
        send(batch("large=" + "x".repeat(4000)));
        log.flush();
        log.advanceHighWatermark(log.logEndOffset());
        new LogCompactor(log, 1 << 16).run(System.currentTimeMillis(), 0);
        assertThat(TestLogs.read(log, 0)).startsWith("1:j=1");

        assertThat(send(batch(7, 0, 0, "k=1", "j=1"))).containsExactly(DUPLICATE);
        assertThat(send(batch(7, 0, 0, "k=1", "j=9"))).containsExactly(DIFFERENT);
        assertThat(send(batch(7, 0, 0, "k=9", "j=1"))).containsExactly(UNKNOWN);
    }

    @Test
    void comparesWithTheLogIfTheSnapshotHasNoChecksums() throws IOException {
        send(batch(7, 0, 0, "a", "b"));
        log.close();
        Path file = log.context().file(2, ProducerSnapshot.SUFFIX);
        byte[] full = Files.readAllBytes(file);
        byte[] stateOnly = new byte[72];
        ByteBuffer old = ByteBuffer.wrap(stateOnly).order(ByteOrder.LITTLE_ENDIAN);
        old.put(full, 0, 16).putInt(1).put(full, 68, 48);
        old.putInt(Checksum.of(old.duplicate().flip()));
        Files.write(file, stateOnly);
        open();
        assertThat(log.recoveryReport().notes()).isEmpty();

        assertThat(send(batch(7, 0, 0, "a", "b"), batch(7, 0, 0, "a", "c")))
                .containsExactly(DUPLICATE, DIFFERENT);
        deleteAll();
        assertThat(send(batch(7, 0, 0, "a", "b"), batch(7, 0, 0, "c")))
                .containsExactly(DUPLICATE, UNKNOWN);
    }

    @Test
    void comparesEveryHeader() throws IOException {
        send(withHeaders(Compression.GZIP, "1", "2"));
        assertThat(
                        send(
                                withHeaders(Compression.NONE, "1", "2"),
                                withHeaders(Compression.NONE, "1", "3")))
                .containsExactly(DUPLICATE, DIFFERENT);
    }

    @Test
    void limitsWhatOneRequestReads() throws IOException {
        send(batch(7, 0, 0, "a", "x".repeat(1_000_000)));
        assertThat(
                        send(
                                Collections.nCopies(200, batch(7, 0, 0, "a"))
                                        .toArray(ProducedBatch[]::new)))
                .startsWith(DUPLICATE)
                .endsWith(UNKNOWN);
    }

    private static ProducedBatch withHeaders(Compression codec, String... values) {
        List<RecordHeader> headers =
                Stream.of(values).map(value -> RecordHeader.of("h", bytes(value))).toList();
        return new RecordBatchBuilder(codec)
                .producer(7, 0, 0)
                .append(1000, bytes("k"), bytes("a"), headers)
                .build();
    }

    private void deleteAll() throws IOException {
        log.advanceHighWatermark(log.logEndOffset());
        log.advanceLogStart(log.logEndOffset());
    }

    private List<String> send(ProducedBatch... batches) throws IOException {
        return log.appendAsLeader(List.of(batches), 0, OptionalLong.empty()).stream()
                .map(result ->
                        result instanceof AppendResult.Rejected rejected
                                ? rejected.error().name()
                                : result.getClass().getSimpleName())
                .toList();
    }

    /** Returns a batch of producer 7 with a record "k=a" for each timestamp. */
    private static ProducedBatch timed(Compression codec, int sequence, long... timestampsMs) {
        RecordBatchBuilder batch = new RecordBatchBuilder(codec).producer(7, 0, sequence);
        for (long timestampMs : timestampsMs) {
            batch.append(timestampMs, bytes("k"), bytes("a"), List.of());
        }
        return batch.build();
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }
}
