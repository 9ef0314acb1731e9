// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static io.taffrail.logstore.SampleBatches.PARTITION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.StoredLog.Left;
import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.StopMode;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.OptionalInt;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests that a repair loses no intact entry, also if the power fails meanwhile (P19). */
class KeptEntriesTest {
    private static final int DAMAGED = 2;
    private static final int EPOCH = 9;

    /** Ways in which a repair takes entries out of a log. */
    enum Repair {
        TRUNCATION,
        RESTART,
        REPLACEMENT
    }

    @ParameterizedTest
    @EnumSource
    void aPowerCutAtAnyStepLosesNoIntactEntry(Repair repair) throws IOException {
        StoredLog undisturbed = damaged();
        PartitionLog first = openAndScrub(undisturbed);
        long before = undisturbed.disk.operations();
        run(repair, undisturbed, first);
        for (long step = before + 1; step <= undisturbed.disk.operations(); step++) {
            StoredLog stored = damaged();
            PartitionLog stopped = openAndScrub(stored);
            stored.disk.stopAt(step, StopMode.BEFORE);
            assertThatThrownBy(() -> run(repair, stored, stopped)).isInstanceOf(IOException.class);
            stored.disk.powerCut(
                    step % 2 == 0 ? PowerCut.DROP_ALL_UNSYNCED : PowerCut.KEEP_RANDOM_SECTORS);

            PartitionLog log = openAndScrub(stored);
            assertThat(log.kept().truncateAtDamage(EPOCH, true)).isTrue();
            refill(stored, log);

            assertThat(LogContents.readAll(log)).as("step %d", step).isEqualTo(stored.entries);
            LogContents.checkEpochs(log, stored.entries);
            Producers.check(log, Producers.after(stored.entries));
            log.kept().release(true, 0);
            assertThat(stored.files()).noneMatch(file -> file.toString().endsWith(".kept"));
            log.abandon();
        }
    }

    @Test
    void withoutRoomARepairWaitsOnlyIfItNeedsAllEntries() throws IOException {
        StoredLog stored = damaged();
        PartitionLog log = openAndScrub(stored);
        stored.disk.setCapacityBytes(
                stored.disk.totalBytes(StoredLog.DIRECTORY)
                        - stored.disk.usableBytes(StoredLog.DIRECTORY)
                        + 600);

        assertThatThrownBy(() -> log.kept().truncateAtDamage(EPOCH, true))
                .isInstanceOf(DiskFullException.class);
        assertThat(log.logEndOffset()).isEqualTo(stored.end());

        assertThat(log.kept().truncateAtDamage(EPOCH, false)).isTrue();
        assertThat(log.damage()).isEmpty();
        log.abandon();
    }

    private static void run(Repair repair, StoredLog stored, PartitionLog log) throws IOException {
        switch (repair) {
            case TRUNCATION -> assertThat(log.kept().truncateAtDamage(EPOCH, true)).isTrue();
            case RESTART -> log.kept().restartAt(log.restartPoint(), EPOCH);
            case REPLACEMENT -> {
                log.discard();
                KeptEntries.keepAll(
                        new LogFiles(stored.disk, StoredLog.DIRECTORY, PARTITION), EPOCH);
            }
        }
    }

    /** Takes only the damaged entry from another replica. */
    private static void refill(StoredLog stored, PartitionLog log) throws IOException {
        KeptEntries.Appender appender =
                (entries, from) ->
                        log.appendAsFollower(entries, from, OptionalInt.empty())
                                instanceof FollowerAppendResult.Appended;
        assertThat(log.kept().restore(appender)).isTrue();
        Entry lost = stored.entries.get(DAMAGED);
        assertThat(appender.append(lost.bytes().duplicate(), lost.baseOffset())).isTrue();
        assertThat(log.kept().restore(appender)).isTrue();
    }

    private static StoredLog damaged() throws IOException {
        StoredLog stored = new StoredLog(Left.CLOSED);
        Path file = stored.logFiles().get(0);
        ByteBuffer bytes = ByteBuffer.wrap(stored.disk.contents(file));
        int at = 0;
        for (int i = 0; i < DAMAGED; i++) {
            at += RecordBatchLayout.entryBytes(bytes, at);
        }
        stored.disk.flipBit(file, at + (long) RecordBatchLayout.RECORDS_POSITION, 0);
        return stored;
    }

    private static PartitionLog openAndScrub(StoredLog stored) throws IOException {
        PartitionLog log = stored.open();
        long next = 0;
        do {
            next = log.scrub(next, 1 << 20);
        } while (next > 0);
        return log;
    }
}
