// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.CompactedTable.DAY;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.compaction.CompactionSwap;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.batch.WriterIds;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how long compaction keeps a tombstone (P22). */
class TombstoneTest {
    private static final Duration HOUR = Duration.ofHours(1);
    private CompactedTable table;

    @BeforeEach
    void deleteAKey() throws IOException {
        table = new CompactedTable();
        table.put("ada=1", "ada=", "bob=1");
        table.closeSegment();
    }

    private void assertStaysForADay() throws IOException {
        table.compact();
        table.compactAfter(DAY.minusMillis(1));
        assertThat(table.records()).containsExactly("ada=", "bob=1");
        table.compactAfter(Duration.ofMillis(1));
        assertThat(table.records()).containsExactly("bob=1");
    }

    @Test
    void itAgesFromThePassThatRemovedItsValue() throws IOException {
        table.clock.advance(Duration.ofDays(30));
        assertStaysForADay();
    }

    @Test
    void itAgesFromTheEndOfALongPass() throws IOException {
        table.disk.onBeforeWrite(path -> {
            if (path.toString().endsWith(CompactionSwap.SUFFIX)) {
                table.clock.advance(HOUR);
            }
        });
        assertStaysForADay();
    }

    @Test
    void itAgesOnceTheLastReplicaHasRemovedItsValue() throws IOException {
        table.compactedByOthers = 0;
        table.compact();
        table.compactAfter(Duration.ofDays(30));
        table.compactedByOthers = 3;
        assertStaysForADay();
    }

    @Test
    void itAgesAnewForAReplicaThatReturns() throws IOException {
        table.compact();
        table.clock.advance(HOUR);
        new LogCompactor(table.log, 1).restartTombstoneAges();
        assertStaysForADay();
    }

    @Test
    void itAgesAnewIfAReplicaHasFallenBackByItsExpiry() throws IOException {
        table.compact();
        table.compactedByOthers = 0;
        table.compactAfter(DAY);
        table.compactedByOthers = 3;
        assertStaysForADay();
    }

    @Test
    void aClockThatWasAheadAtTheStartDoesNotKeepIt() throws IOException {
        table.clock.stepWall(Duration.ofDays(-400));
        table.compact();
        assertStaysForADay();
    }

    @Test
    void aClockThatWasBehindDoesNotAgeIt() throws IOException {
        table.clock.stepWall(Duration.ofDays(-9));
        table.compact();
        table.clock.stepWall(Duration.ofDays(9));
        assertStaysForADay();
    }

    @Test
    void itExpiresAlthoughTheNodeRestartsEveryHour() throws IOException {
        table.compact();
        for (int hour = 0; hour < 24; hour++) {
            assertThat(table.records()).contains("ada=");
            table.put("bob=" + hour);
            table.restart();
            table.compactAfter(HOUR);
        }
        assertThat(table.records()).doesNotContain("ada=");
    }

    @Test
    void itAgesFromTheOpeningIfTheCheckpointHasNoAges() throws IOException {
        table.compact();
        table.log.close();
        LogCheckpointFile stored =
                LogCheckpointFile.read(table.disk, table.log.directory()).orElseThrow();
        new LogCheckpointFile(
                        stored.partition(),
                        stored.recoveryPoint(),
                        stored.logStartOffset(),
                        stored.highWatermark(),
                        stored.tombstoneHorizon(),
                        stored.compactedEndOffset())
                .write(table.disk, table.log.directory());
        assertThat(table.disk.contents(table.log.directory().resolve("checkpoint")))
                .asString()
                .doesNotContain("ages");
        table.clock.advance(Duration.ofDays(30));
        table.restart();
        table.clock.advance(HOUR);
        assertStaysForADay();
    }

    @Test
    void aReplicaThatComesDuringThePassStillGetsIt() throws IOException {
        table.log.reconfigure(table.log.config().withCompaction(Duration.ZERO));
        table.disk.onBeforeWrite(path -> table.compactedByOthers = 0);
        table.compact();
        assertThat(table.records()).containsExactly("ada=", "bob=1");
    }

    @Test
    void aReplicaThatComesDuringItsRemovalIsNotRestarted() throws IOException {
        table.compact();
        table.disk.onBeforeWrite(path -> table.compactedByOthers = 0);
        table.compactAfter(DAY);
        assertThat(table.records()).containsExactly("ada=", "bob=1");
        assertThat(table.log.tombstoneHorizon()).isZero();
    }

    @Test
    void aRetentionThatIsRaisedDuringItsRemovalKeepsIt() throws IOException {
        table.compact();
        table.disk.onBeforeWrite(path ->
                table.log.reconfigure(table.log.config().withCompaction(Duration.ofDays(9))));
        table.compactAfter(DAY);
        assertThat(table.records()).containsExactly("ada=", "bob=1");
    }

    @Test
    void theLastRecordStaysUntilACommittedOneFollows() throws IOException {
        table.put("bob=");
        table.closeSegment();
        table.log.appendMarker(new TransactionId(WriterIds.of(1, 0, 1), 0), ConfirmedShare.NONE, 0);
        table.log.advanceHighWatermark(5);
        table.log.appendAsLeader(SampleBatches.batch("eve=1"), 0);
        table.compact();
        table.compactAfter(DAY);
        assertThat(table.records()).containsExactly("bob=", "eve=1");
        assertThat(table.log.compactionNeed().idleUntilMs()).isEqualTo(Long.MAX_VALUE);

        table.log.advanceHighWatermark(6);
        table.compact();
        assertThat(table.records()).containsExactly("eve=1");
    }
}
