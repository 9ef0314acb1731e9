// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.testing.FakePartitionLeader;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.Compression;
import io.taffrail.model.batch.RecordBatchBuilder;
import io.taffrail.testsupport.EntryDamage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the order, the stored position and the pace of the background verification. */
class LogScrubberTest {
    private static final int SEGMENTS_PER_STEP = 16;

    @TempDir private Path data;
    private final List<PartitionLog> logs = new ArrayList<>();

    @AfterEach
    void close() throws IOException {
        for (PartitionLog log : logs) {
            log.abandon();
        }
    }

    /** Creates a log with a segment for each entry. */
    private PartitionLog log(String topic, int entries) throws IOException {
        PartitionLog log =
                FakePartitionLeader.open(
                                data,
                                new TopicPartition(topic, TopicId.random(), 0),
                                LogConfig.DEFAULT.withSegmentBytes(1024),
                                1)
                        .log();
        logs.add(log);
        append(log, entries);
        return log;
    }

    private static void append(PartitionLog log, int entries) throws IOException {
        for (int i = 0; i < entries; i++) {
            var _ =
                    log.appendAsLeader(
                            new RecordBatchBuilder(Compression.NONE)
                                    .append(1, null, new byte[600], List.of())
                                    .build(),
                            1);
        }
        log.flush();
    }

    private PartitionLog damaged(String topic) throws IOException {
        PartitionLog log = log(topic, 1);
        EntryDamage.VALUE.inLog(log.directory(), 0);
        return log;
    }

    private ScrubRound start() {
        return new ScrubRound(() -> logs, new NioFileSystem(), data);
    }

    @Test
    void aRestartContinuesInsideTheLog() throws IOException {
        PartitionLog last = damaged("b");
        PartitionLog first = log("a", 4 * ScrubRound.TURNS_PER_STORE * SEGMENTS_PER_STEP + 1);
        ScrubRound round = start();
        for (int turn = 0; turn < ScrubRound.TURNS_PER_STORE; turn++) {
            assertThat(round.advance()).isTrue();
        }
        assertThat(last.damage()).isEmpty();
        EntryDamage.VALUE.inLog(first.directory(), 0);

        round = start();
        assertThat(round.advance()).isFalse();
        assertThat(last.damage()).hasSize(1);
        assertThat(first.damage()).isEmpty();

        assertThat(round.advance()).isTrue();
        assertThat(first.damage()).hasSize(1);
    }

    @Test
    void neitherAGrowingLogNorAnUnreadableOneHoldsUpTheOthers() throws IOException {
        PartitionLog growing = log("a", 5 * SEGMENTS_PER_STEP);
        Files.delete(log("b", 2).directory().resolve("00000000000000000000.log"));
        PartitionLog last = damaged("c");
        ScrubRound round = start();
        assertThat(round.advance()).isTrue();
        append(growing, 5 * SEGMENTS_PER_STEP);

        assertThat(round.advance()).isFalse();
        assertThat(last.damage()).hasSize(1);
    }

    @Test
    void smallSegmentsShareATurn() throws IOException {
        log("a", 2 * SEGMENTS_PER_STEP);
        PartitionLog last = damaged("b");

        assertThat(start().advance()).isFalse();
        assertThat(last.damage()).hasSize(1);
    }

    @Test
    void aDamagedPositionBeginsANewRound() throws IOException {
        Files.writeString(data.resolve("scrub-position"), "nonsense");
        PartitionLog log = damaged("a");
        assertThat(start().advance()).isFalse();
        assertThat(log.damage()).hasSize(1);
    }

    @Test
    void theDefaultPaceYieldsToABusyDiskAndCoversATerabyteInAWeek() throws Exception {
        long intervalMs =
                NodeConfig.load(Optional.empty(), Map.of(), List.of())
                        .storage()
                        .scrubInterval()
                        .toMillis();
        long turns = (1L << 40) / (4 << 20);
        long workMs = 200; // 20 MiB/s
        assertThat(turns * (workMs + LogScrubber.pauseMs(intervalMs, workMs, true)))
                .isLessThan(7 * 86_400_000L);
        assertThat(LogScrubber.pauseMs(intervalMs, 2_000, true)).isEqualTo(18_000);
    }
}
