// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.SampleBatches.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.CrashRun.Lies;
import io.taffrail.logstore.epoch.LeaderEpochs;
import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.recovery.FsyncedEnd;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.logstore.recovery.RecoveryReport;
import io.taffrail.logstore.recovery.RecoveryReport.Outcome;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.testsupport.StopMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests that the checks of {@link LogCrashTest} find known bugs. Each is planted from outside, by a
 * disk that lies or by changed files, and must be found for the right reason. The same crashes
 * without the bug pass.
 */
@Tag("seeds")
class PlantedBugsTest {
    private static final String LOST = "acknowledged end";

    private static Lies lies(Consumer<SimulatedDisk> disk) {
        return new Lies(disk, UnaryOperator.identity());
    }

    /**
     * Stops the script after its last operation, the one before it and so on until the checkers
     * convict the bug, which they mostly do at once. The same crash without the bug passes.
     */
    private static void assertConvicted(
            CrashScript script, Optional<PowerCut> cut, Lies lies, String reason) {
        long operation = CrashRun.operations(script);
        while (!verdict(script, operation, cut, lies).contains(reason)) {
            assertThat(--operation).as("crashes left to find the bug").isPositive();
        }
        assertThat(verdict(script, operation, cut, Lies.NONE)).as("without the bug").isEmpty();
    }

    /** Returns what the checkers say of one crash; empty if nothing is wrong. */
    private static String verdict(
            CrashScript script, long operation, Optional<PowerCut> cut, Lies lies) {
        try {
            new CrashRun(script, operation, StopMode.AFTER, cut).judge(lies);
            return "";
        } catch (AssertionError e) {
            return e.getMessage();
        }
    }

    @Test
    void convictsAcknowledgementBeforeFsync() {
        assertConvicted(
                CrashScript.APPENDS,
                Optional.of(PowerCut.DROP_ALL_UNSYNCED),
                lies(disk -> disk.ignoreForce(file -> file.toString().endsWith(".log"))),
                LOST);
    }

    @Test
    void convictsADirectoryThatIsNotFsynced() {
        assertConvicted(
                CrashScript.APPENDS,
                Optional.of(PowerCut.DROP_ALL_UNSYNCED),
                lies(disk -> disk.ignoreDirectorySync(true)),
                LOST);
    }

    @Test
    void convictsACompactionThatIsNotFsynced() {
        assertConvicted(
                CrashScript.COMPACTION,
                Optional.of(PowerCut.DROP_ALL_UNSYNCED),
                lies(disk -> disk.ignoreForce(file -> file.toString().endsWith(".compacted"))),
                "AssertionError");
    }

    /** P18: recovery may have read records that are only in the page cache. */
    @Test
    void convictsARecoveryThatDoesNotFsync() throws IOException {
        LogLife life = crashedAtTheEnd(CrashScript.APPENDS, Optional.empty());
        life.disk.ignoreForce(file -> file.toString().endsWith(".log"));
        assertThatThrownBy(() -> CrashVerdict.afterProcessCrash(life))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("the second opening");
        CrashVerdict.afterProcessCrash(crashedAtTheEnd(CrashScript.APPENDS, Optional.empty()));
    }

    private static LogLife crashedAtTheEnd(CrashScript script, Optional<PowerCut> cut) {
        return new CrashRun(script, Long.MAX_VALUE, StopMode.AFTER, cut).crashed(Lies.NONE);
    }

    /**
     * P17: the last acknowledged entry is damaged, below the durable end that the sidecar file
     * names. A recovery without the sidecar and the checkpoint would mistake it for a torn write.
     */
    @Test
    void convictsATornTailThatIsTakenForHarmless() throws IOException {
        LogLife honest = withDamagedTail();
        PartitionLog log = honest.openLog();
        RecoveryReport report = log.recoveryReport();
        assertThat(report.outcome()).isEqualTo(Outcome.CORRUPT);
        assertThat(report.bytesCut()).isZero();
        assertThat(report.damage())
                .anyMatch(range -> range.fromOffset() == honest.acknowledgedEnd - 1);
        log.abandon();

        LogLife blind = withDamagedTail();
        blind.disk.deleteQuietly(LogLife.DIRECTORY.resolve(FsyncedEnd.FILE_NAME));
        blind.disk.deleteQuietly(LogLife.DIRECTORY.resolve(LogCheckpointFile.FILE_NAME));
        assertThatThrownBy(() -> CrashVerdict.openAndJudge(blind))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining(LOST);
    }

    private static LogLife withDamagedTail() throws IOException {
        LogLife life = crashedAtTheEnd(CrashScript.APPENDS, Optional.empty());
        life.open();
        life.epoch++;
        life.append("the last one");
        life.acknowledge();
        life.disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        life.open(); // notes that all entries are durable
        life.disk.powerCut(PowerCut.KEEP_ALL);
        Path last = lastLogFile(life.disk);
        int lastEntryBytes = life.line.get(life.line.size() - 1).sizeBytes();
        int lastEntry = life.disk.contents(last).length - lastEntryBytes;
        life.disk.flipBit(last, lastEntry + RecordBatchLayout.BASE_OFFSET_POSITION, 2);
        return life;
    }

    private static Path lastLogFile(SimulatedDisk disk) throws IOException {
        List<Path> files =
                disk.list(LogLife.DIRECTORY).stream()
                        .filter(file -> file.toString().endsWith(".log"))
                        .toList();
        return files.get(files.size() - 1);
    }

    /**
     * P20: the file with epochs is a cache. Recovery corrects an old one, and a log that trusted it
     * would fail the check.
     */
    @Test
    void convictsAnEpochCacheThatIsTrusted() throws IOException {
        LogLife life = crashedAtTheEnd(CrashScript.APPENDS, Optional.of(PowerCut.KEEP_ALL));
        Path file = LogLife.DIRECTORY.resolve("leader-epochs");
        byte[] old = life.disk.contents(file);
        life.open();
        life.nextEpoch();
        life.append("in a new epoch");
        life.nextEpoch();
        life.append("in another");
        life.acknowledge();
        life.disk.powerCut(PowerCut.DROP_ALL_UNSYNCED);
        assertThat(Arrays.equals(life.disk.contents(file), old)).isFalse();
        try (LogFile stale = life.disk.open(file, OpenMode.READ_WRITE)) {
            stale.truncate(0);
            stale.write(0, ByteBuffer.wrap(old));
            stale.force();
        }
        LeaderEpochs trusted = LeaderEpochs.read(life.disk, LogLife.DIRECTORY).orElseThrow();
        PartitionLog log = CrashVerdict.openAndJudge(life); // passes, because recovery corrected it
        assertThatThrownBy(() ->
                        LogContents.checkEpochs(trusted::epochOf, 0, LogContents.readAll(log)))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("by the cache");
        log.close();
    }

    /**
     * A recycled block may hold bytes of another partition's file. A recovery that does not check
     * the placement would adopt them. The check knows that they were never appended.
     */
    @Test
    void convictsRecycledBytesThatAreAdopted() throws IOException {
        for (boolean checked : new boolean[] {true, false}) {
            LogLife life =
                    crashedAtTheEnd(CrashScript.APPENDS, Optional.of(PowerCut.DROP_ALL_UNSYNCED));
            PartitionLog before = life.openLog();
            long end = before.logEndOffset();
            before.close();
            var strayed = SampleBatches.batch("of another partition");
            var owner = checked ? new TopicPartition("payments", new TopicId(7, 7), 0) : PARTITION;
            Entry entry = Entry.stored(owner, strayed, end, life.epoch, 0);
            Path last = lastLogFile(life.disk);
            try (LogFile file = life.disk.open(last, OpenMode.READ_WRITE)) {
                file.write(file.size(), entry.bytes().duplicate());
                file.force();
            }
            if (checked) {
                CrashVerdict.openAndJudge(life).close();
            } else {
                assertThatThrownBy(() -> CrashVerdict.openAndJudge(life))
                        .isInstanceOf(AssertionError.class);
            }
        }
    }
}
