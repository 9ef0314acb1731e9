// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.replication.api.FollowerOpenOutcome;
import io.taffrail.broker.replication.api.ReplicationTarget;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.recovery.RecoveryReport.Outcome;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.testsupport.Operation;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests replicas with damaged, missing or outdated files (P3, P4, P17 to P19, P21, I6, I10). */
class RecoveryScenarioTest {
    @Test
    void p3ACleanStopIsTrustedAndAnyOtherVerified() throws IOException {
        ReplicationScript script = committed("a", "b");
        script.broker(2).cleanStop();
        script.start(2);
        assertThat(script.broker(2).log().recoveryReport().outcome()).isEqualTo(Outcome.CLEAN);
        assertThat(script.broker(2).log().recoveryReport().bytesScanned()).isZero();
        script.append(1, "c");
        script.replicate(2);
        script.powerCut(2);
        script.start(2);
        assertThat(script.broker(2).log().recoveryReport().bytesScanned()).isPositive();
        assertThat(script.broker(2).reports()).isEmpty();
    }

    /** P3: the log lost records, because it ends below the offset in the clean mark. */
    @Test
    void p3ALogThatEndsBelowTheCleanMarkHasLostSomething() throws IOException {
        ReplicationScript script = committed("a", "b");
        Path file = script.broker(2).logFile();
        script.broker(2).cleanStop();
        script.broker(2).disk().truncateQuietly(file, 1);
        script.start(2);
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.CORRUPT);
    }

    /**
     * P17: a bad last entry above the offset in the {@code fsynced-end} file may be torn, but may
     * also have been acknowledged.
     */
    @Test
    void p17AReplicaThatCutWhatItMayHaveAcknowledgedIsSuspect() throws IOException {
        ReplicationScript script = committed("a", "b");
        flipLastBit(script, 2);
        script.powerCut(2);
        script.elect(1, 1);
        script.start(2);
        assertThat(script.broker(2).reports())
                .isNotEmpty()
                .allSatisfy(report -> {
                    assertThat(report.fault()).isEqualTo(ReplicaFault.SUSPECT);
                    assertThat(report.lastEpoch()).hasValue(5);
                    assertThat(report.logEndOffset()).isEqualTo(1);
                });
        script.records(2, ReplicaFault.SUSPECT);
        script.replicate(2);
        assertThat(fault(script, 2))
                .as("after broker 2 has caught up")
                .isEqualTo(ReplicaFault.NONE);
        script.records(2, ReplicaFault.NONE);
        script.replicate(2);
        assertThat(script.broker(1).proposal().orElseThrow().isr()).hasSize(2);
    }

    /**
     * P17: the entry is not torn, because the {@code fsynced-end} file shows that it was on disk.
     */
    @Test
    void p17ABadEntryBelowWhatWasFsyncedIsCorruptAndNothingIsCut() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        SimulatedDisk disk = script.broker(2).disk();
        Path file = script.broker(2).logFile();
        long size = disk.contents(file).length;
        flipMiddleBit(script, 2);
        script.powerCut(2);
        script.start(2);
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.CORRUPT);
        assertThat(disk.contents(file)).hasSize((int) size);
    }

    @Test
    void aLogThatWasCorruptAtTheStartGetsUpkeepAfterItsRepair() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        flipMiddleBit(script, 2);
        script.powerCut(2);
        script.elect(1, 1);
        script.start(2);
        assertThat(ReplicaMaintenance.awaitsRepair(script.broker(2).log())).isTrue();

        script.records(2, ReplicaFault.CORRUPT);

        assertThat(ReplicaMaintenance.awaitsRepair(script.broker(2).log())).isFalse();
    }

    /** P18: after the death of a process, the page cache still has data that was never fsynced. */
    @Test
    void p18WhatRecoveryReadsIsOnTheDiskBeforeItIsVouchedFor() throws IOException {
        ReplicationScript script = new ReplicationScript(2);
        script.elect(1, 1, 2);
        script.follow(2);
        script.broker(2).holdFsyncs();
        var waiting = script.append(1, "a");
        script.push(2);
        assertThat(script.broker(2).target().acknowledgedState().offset()).isZero();
        script.broker(2).processCrash();
        script.start(2);
        script.follow(2);
        assertThat(waiting)
                .as("acknowledged by its open request")
                .isCompletedWithValue(Optional.empty());
        script.powerCut(2);
        script.start(2);
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("a");
    }

    /** P18: after one failed write or fsync, the log accepts nothing more. */
    @Test
    void p18AReplicaWhoseFsyncFailedAcknowledgesNothingMore() throws IOException {
        ReplicationScript script = new ReplicationScript(2);
        script.elect(1, 1, 2);
        script.follow(2);
        script.broker(2)
                .disk()
                .failNext(
                        Operation.matching(Operation.Kind.FORCE, "*.log"),
                        new IOException("the disk failed"));
        var waiting = script.append(1, "a");
        script.push(2);
        assertThat(script.broker(2).log().durableEndOffset()).isZero();
        assertThat(script.broker(2).hasFailedDirectory()).isTrue();
        script.acknowledge(2);
        assertThat(waiting).isNotDone();
    }

    /**
     * P19: an entry of the leader is damaged. The leader notices it because its follower refuses
     * the entry.
     */
    @Test
    void p19ABadEntryIsReportedAndTheLeaderVerifiesItsOwn() throws IOException {
        ReplicationScript script = new ReplicationScript(3);
        script.elect(1, 1, 2, 3);
        script.append(1, "a");
        script.replicate(3);
        script.invariants().leavesOut(1);
        flipLastBit(script, 1);
        script.follow(2);
        ReplicationTarget.Next next = script.deliver(2, script.read(2).orElseThrow());
        assertThat(next).isEqualTo(ReplicationTarget.Next.PAUSE);
        assertThat(script.broker(2).target().badEntryOffset()).hasValue(0);
        assertThat(script.broker(2).log().logEndOffset())
                .as("the damaged entry is not kept")
                .isZero();
        assertThat(script.broker(2).reports()).isEmpty();
        script.subscription(2).badEntry(0);
        assertThat(fault(script, 1)).isEqualTo(ReplicaFault.CORRUPT);
        script.elect(3, 3);
        script.minIsr(1);
        script.replicate(2);
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("a");
    }

    /** P19, I6: the damaged log is not changed while the replica is in the ISR. */
    @Test
    void p19ADamagedReplicaIsRepairedOnlyOnceTheControllerConfirmed() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        SimulatedDisk disk = script.broker(2).disk();
        Path file = script.broker(2).logFile();
        flipMiddleBit(script, 2);
        script.powerCut(2);
        byte[] damaged = disk.contents(file);
        script.start(2);
        script.records(2, ReplicaFault.CORRUPT);
        assertThat(disk.contents(file)).as("while broker 2 is in the ISR").isEqualTo(damaged);
        script.isr(1);
        assertThat(script.broker(2).log().damage()).isEmpty();
        script.replicate(2);
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("a", "b", "c");
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.NONE);
    }

    /**
     * P19, P12: what the replica acknowledged in this epoch is gone, so it needs a new
     * subscription.
     */
    @Test
    void p19DamageThatIsFoundWhileItFollowsIsRepairedInTheSameEpoch() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        damageIsFound(script, 2);
        script.records(2, ReplicaFault.CORRUPT);
        script.isr(1);
        assertThat(script.broker(2).log().damage()).isEmpty();
        script.replicate(2);
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("a", "b", "c");
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.NONE);
    }

    /** P19: the damage is below the log start, so the log cannot be truncated there. */
    @Test
    void p19AReplicaThatIsDamagedBelowItsLogStartBeginsAnew() throws IOException {
        ReplicationScript script = begunAnew();
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("c");
        assertThat(script.broker(2).log().logStartOffset()).isEqualTo(2);
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.NONE);
    }

    /**
     * P4: the damaged log does not become a stray. A stray would be in the way of the new log, or
     * come back instead of it.
     */
    @Test
    void p19AReplicaThatBeganAnewIsMovedAwayAndBackLikeAnyOther() throws IOException {
        ReplicationScript script = begunAnew();
        script.assign(1);
        script.assign(1, 2);
        script.replicate(2);
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("c");
    }

    /** Returns a history in which broker 2 was damaged below its log start, and then repaired. */
    private static ReplicationScript begunAnew() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        script.broker(1).log().advanceLogStart(2);
        script.broker(2).log().advanceLogStart(2);
        flipMiddleBit(script, 2);
        script.powerCut(2);
        script.start(2);
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.CORRUPT);
        script.records(2, ReplicaFault.CORRUPT);
        script.isr(1);
        script.replicate(2);
        return script;
    }

    /** P19: a truncation for a new leader finds damage that no read has found before. */
    @Test
    void p19DamageThatACutMeetsIsReported() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        script.elect(2, 1, 2);
        script.append(2, "x");
        script.elect(1, 1, 2);
        SimulatedDisk disk = script.broker(2).disk();
        disk.flipBit(script.broker(2).logFile(), 0, 0);
        script.open(2);
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.CORRUPT);
    }

    /**
     * P19: the controller refuses a report with an old epoch. The damaged replica leads by then,
     * and repeats the report.
     */
    @Test
    void p19DamageThatWasNotRecordedIsReportedAgainAlsoByALeader() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        damageIsFound(script, 2);
        script.elect(2, 1, 2);
        assertReportedInThisEpoch(script, 2, ReplicaFault.CORRUPT);
    }

    /** P19: otherwise the replica would be elected as if it were sound. */
    @Test
    void p19DamageThatWasNotRecordedIsReportedAgainWithoutALeader() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        damageIsFound(script, 2);
        script.loseLeader();
        assertReportedInThisEpoch(script, 2, ReplicaFault.CORRUPT);
    }

    /** P19: otherwise the partition would keep a leader without a log. */
    @Test
    void p19ALostLogThatWasNotRecordedIsReportedAgainByALeader() throws IOException {
        ReplicationScript script = committed("a");
        script.invariants().mayLose();
        Path directory = script.broker(2).log().directory();
        script.powerCut(2);
        for (Path file : script.broker(2).disk().list(directory)) {
            script.broker(2).disk().deleteQuietly(file);
        }
        script.start(2);
        script.elect(2, 1, 2);
        assertReportedInThisEpoch(script, 2, ReplicaFault.LOST);
    }

    @Test
    void p19ALogInANewerFormatThatWasNotRecordedIsReportedAgain() throws IOException {
        ReplicationScript script = committed("a");
        TopicPartition partition = script.broker(2).log().partition();
        Path file = script.broker(2).logFile();
        script.powerCut(2);
        giveFirstEntryANewerFormat(script.broker(2).disk(), file, partition);
        script.start(2);
        assertThat(script.broker(2).local().health().keepsFiles()).isTrue();
        script.elect(1, 1, 2);
        assertReportedInThisEpoch(script, 2, ReplicaFault.CORRUPT);
    }

    private static void giveFirstEntryANewerFormat(
            SimulatedDisk disk, Path file, TopicPartition owner) {
        byte[] before = disk.contents(file);
        ByteBuffer after = ByteBuffer.wrap(before.clone()).order(ByteOrder.LITTLE_ENDIAN);
        after.put(RecordBatchLayout.FLAGS_POSITION, (byte) RecordBatchLayout.FLAG_EXTENDED_HEADER);
        after.putInt(RecordBatchLayout.CRC_POSITION, RecordBatchLayout.computeBodyCrc(after, 0));
        after.putInt(
                RecordBatchLayout.PLACEMENT_CRC_POSITION,
                RecordBatchLayout.computePlacementCrc(
                        after, 0, owner.topicId(), owner.partition()));
        for (int bit = 0; bit < 8 * before.length; bit++) {
            if ((((before[bit / 8] ^ after.get(bit / 8)) >> (bit % 8)) & 1) == 1) {
                disk.flipBit(file, bit / 8, bit % 8);
            }
        }
    }

    private static void assertReportedInThisEpoch(
            ReplicationScript script, int id, ReplicaFault fault) {
        assertThat(fault(script, id)).isEqualTo(fault);
        var reports = script.broker(id).reports();
        assertThat(reports.get(reports.size() - 1).leaderEpoch())
                .isEqualTo(script.entry().leaderEpoch());
    }

    /** P19, I10: a log may have all offsets and still be damaged. */
    @Test
    void p19ADamagedReplicaIsNotWholeForBeingLongEnough() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        flipMiddleBit(script, 2);
        script.powerCut(2);
        script.start(2);
        script.replicate(2);
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.CORRUPT);
    }

    /**
     * P19: the late report must be withdrawn, because otherwise the replica would stay out of the
     * ISR forever.
     */
    @Test
    void p19AReportThatArrivesAfterItWasTakenBackIsTakenBackAgain() throws IOException {
        ReplicationScript script = committed("a", "b");
        script.replicate(2);
        script.isr(1);
        script.records(2, ReplicaFault.CORRUPT);
        assertThat(script.broker(2).reports()).isNotEmpty();
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.NONE);
    }

    /**
     * P19: followers also receive entries that were never fsynced, so damage in those is reported
     * too.
     */
    @Test
    void p19UnderFlushOsDamageIsFoundInWhatNobodyForced() throws IOException {
        ReplicationScript script = new ReplicationScript(2, Map.of("flush", "os"));
        script.elect(1, 1, 2);
        script.append(1, "a");
        script.replicate(2);
        damageIsFound(script, 1);
    }

    @Test
    void p19WhenAllReplicasAreDamagedTheyKeepTheBytesAndContinueAfterAnOperatorAccepts()
            throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        script.invariants().mayLose();
        damageIsFound(script, 1);
        damageIsFound(script, 2);
        SimulatedDisk disk = script.broker(2).disk();
        byte[] before = disk.contents(script.broker(2).logFile());
        script.records(1, ReplicaFault.CORRUPT);
        script.records(2, ReplicaFault.CORRUPT);
        script.isr(1);
        script.acceptLoss();
        script.replicate(2);
        script.isr(1, 2);
        var next = script.append(1, "d");
        script.replicate(2);
        assertThat(next).isCompletedWithValue(Optional.empty());
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("a", "c", "d");
        script.broker(2).tendRepairs();
        assertThat(disk.list(script.broker(2).log().directory()))
                .filteredOn(file -> file.toString().endsWith(".removed"))
                .map(disk::contents)
                .containsExactly(Arrays.copyOfRange(before, before.length / 3, before.length));

        damageIsFound(script, 1);
        script.records(1, ReplicaFault.CORRUPT);
        assertThat(script.broker(1).log().damage())
                .as("later damage needs a new decision")
                .isNotEmpty();
    }

    @Test
    void p19ASalvageThatFailsIsReportedAndCanBeRepeated() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        script.invariants().mayLose();
        script.invariants().leavesOut(1);
        damageIsFound(script, 1);
        script.broker(1).reports().clear();
        script.broker(1)
                .disk()
                .failNext(
                        Operation.matching(Operation.Kind.FORCE, "*.removing"),
                        new IOException("no room"));
        script.acceptLoss();
        assertThat(script.broker(1).local().health().salvage().orElseThrow().failure())
                .contains("no room");
        assertThat(fault(script, 1)).isEqualTo(ReplicaFault.CORRUPT);

        script.acceptLoss();
        assertThat(ScriptInvariants.values(script.broker(1).log())).containsExactly("a", "c");
    }

    private static void damageIsFound(ReplicationScript script, int id) throws IOException {
        SimulatedDisk disk = script.broker(id).disk();
        Path file = script.broker(id).logFile();
        flipMiddleBit(script, id);
        PartitionLog log = script.broker(id).log();
        long next = 0;
        do {
            next = log.scrub(next, disk.contents(file).length);
        } while (next > log.logStartOffset());
        assertThat(fault(script, id)).isEqualTo(ReplicaFault.CORRUPT);
    }

    /** P4, I10: an empty log would be taken for the complete one. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void p4AReplicaWhoseDirectoryIsGoneIsLostAndMadeAnewOnlyOnceConfirmed(boolean isOnlyEmptied)
            throws IOException {
        ReplicationScript script = committed("a");
        Path directory = script.broker(2).log().directory();
        script.powerCut(2);
        for (Path file : script.broker(2).disk().list(directory)) {
            script.broker(2).disk().deleteQuietly(file);
        }
        if (!isOnlyEmptied) {
            script.broker(2).disk().deleteQuietly(directory);
        }
        script.start(2);
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.LOST);
        assertThat(script.broker(2).openLog()).isEmpty();
        script.records(2, ReplicaFault.LOST);
        assertThat(script.broker(2).openLog()).as("while broker 2 is in the ISR").isEmpty();
        script.isr(1);
        script.replicate(2);
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("a");
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.NONE);
    }

    /**
     * I6: a replica keeps its committed records if its leader lacks them, whether the replica is in
     * the ISR or not.
     */
    @Test
    void i6NoReplicaTruncatesBelowItsHighWatermarkForALeaderThatWasElectedCleanly()
            throws IOException {
        ReplicationScript script = withAnOldCopyAt2("a");
        script.elect(2, 1, 2);
        script.append(2, "x");
        assertThat(script.open(1)).isInstanceOf(FollowerOpenOutcome.Diverged.class);
        assertThat(ScriptInvariants.values(script.broker(1).log())).containsExactly("a");
        assertThat(fault(script, 1)).isEqualTo(ReplicaFault.CONTRADICTS);
        script.isr(2);
        script.elect(2, 2);
        script.open(1);
        assertThat(ScriptInvariants.values(script.broker(1).log()))
                .as("outside of ISR and ELR, in a later epoch")
                .containsExactly("a");
        script.electUncleanly(2);
        script.replicate(1);
        assertThat(ScriptInvariants.values(script.broker(1).log()))
                .as("after an unclean election")
                .containsExactly("x");
    }

    /** I6: the controller then elects the follower, which fills the old copy. */
    @Test
    void i6ALeaderWhoseLogIsAnOldCopyYieldsToAFollowerThatHasMore() throws IOException {
        ReplicationScript script = withAnOldCopyAt2("a", "b");
        script.elect(2, 2);
        script.minIsr(1);
        script.open(1);
        script.pass(Duration.ofMillis(100));
        assertThat(script.broker(2).reports())
                .as("before the metadata contains the contradiction")
                .isEmpty();
        script.records(1, ReplicaFault.CONTRADICTS);
        script.pass(Duration.ofMillis(100));
        assertThat(fault(script, 2)).isEqualTo(ReplicaFault.SUSPECT);
        var late = script.append(2, "x");
        assertThat(late).as("a record that would be lost is not acknowledged").isNotDone();
        script.elect(1, 1);
        script.records(1, ReplicaFault.NONE);
        script.records(2, ReplicaFault.SUSPECT);
        script.replicate(2);
        assertThat(late.join()).isPresent();
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("a", "b");
        assertThat(fault(script, 2))
                .as("after broker 2 has everything")
                .isEqualTo(ReplicaFault.NONE);
    }

    /** I6: the controller would not elect that replica, so nothing more would ever be committed. */
    @Test
    void i6ALeaderDoesNotYieldToAReplicaOnAFailedDisk() throws IOException {
        ReplicationScript script = withAnOldCopyAt2("a", "b");
        script.elect(2, 2);
        script.minIsr(1);
        script.open(1);
        script.records(1, ReplicaFault.CONTRADICTS);
        var waiting = script.append(2, "x");
        assertThat(waiting).isNotDone();
        script.recordsFailedDisk(1);
        assertThat(waiting).isCompletedWithValue(Optional.empty());
    }

    /**
     * I6: each of the two logs has acknowledged records that the other lacks, so an operator has to
     * choose.
     */
    @Test
    void i6ALeaderThatCommittedRecordsOfItsOwnDoesNotYield() throws IOException {
        ReplicationScript script = withAnOldCopyAt2("a", "b");
        script.elect(2, 2);
        script.minIsr(1);
        assertThat(script.append(2, "x")).isCompletedWithValue(Optional.empty());
        script.open(1);
        script.records(1, ReplicaFault.CONTRADICTS);
        script.pass(Duration.ofSeconds(2));
        assertThat(script.broker(2).reports()).isEmpty();
        assertThat(script.append(2, "y")).isCompletedWithValue(Optional.empty());
        assertThat(ScriptInvariants.values(script.broker(1).log())).containsExactly("a", "b");
    }

    /** I6: the leader lacks only records that it has deleted itself. */
    @Test
    void i6ALeaderThatDeletedAllRecordsIsFollowedByWhoeverStillHasThem() throws IOException {
        ReplicationScript script = committed("a", "b");
        script.broker(2).cleanStop();
        script.elect(1, 1);
        script.minIsr(1);
        script.broker(1).log().advanceLogStart(2);
        script.append(1, "c");
        script.start(2);
        script.replicate(2);
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("c");
        assertThat(script.broker(2).reports()).isEmpty();
    }

    /**
     * I6: after its restart the leader does not know the epoch of the records that both have
     * deleted.
     */
    @Test
    void i6AMemberWhoseLogIsAsEmptyAsItsLeadersFollows() throws IOException {
        ReplicationScript script = committed("a", "b");
        script.broker(1).log().advanceLogStart(2);
        script.replicate(2);
        assertThat(script.broker(2).log().logStartOffset()).isEqualTo(2);
        script.broker(1).cleanStop();
        script.start(1);
        script.elect(1, 1, 2);
        script.replicate(2);
        assertThat(script.append(1, "c")).isNotDone();
        script.replicate(2);
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("c");
        assertThat(script.broker(2).reports()).isEmpty();
    }

    /**
     * I6: the replica has nothing to truncate. It would ask its leader forever where to truncate.
     */
    @Test
    void i6AReplicaThatDeletedAllRecordsFollowsALeaderWhoseLogEndsBelow() throws IOException {
        ReplicationScript script = withAnOldCopyAt2("a", "b");
        script.broker(1).log().advanceLogStart(2);
        script.elect(2, 2);
        script.minIsr(1);
        script.append(2, "x");
        script.replicate(1);
        assertThat(ScriptInvariants.values(script.broker(1).log())).containsExactly("x");
    }

    /** I6: an old copy may have deleted its records, and lack records that were written later. */
    @Test
    void i6AnOldCopyWithoutRecordsDeletesNoneElsewhere() throws IOException {
        ReplicationScript script = committed("a", "b");
        script.broker(2).cleanStop();
        script.elect(1, 1);
        script.minIsr(1);
        script.append(1, "c");
        script.invariants().mayLose();
        script.broker(1).cleanStop();
        script.start(2);
        script.broker(2).log().advanceLogStart(2);
        script.broker(2).cleanStop();
        script.start(2);
        script.elect(2, 2);
        script.start(1);
        assertThat(script.open(1)).isInstanceOf(FollowerOpenOutcome.Restart.class);
        assertThat(ScriptInvariants.values(script.broker(1).log())).containsExactly("a", "b", "c");
        assertThat(fault(script, 1)).isEqualTo(ReplicaFault.CONTRADICTS);
        script.records(1, ReplicaFault.CONTRADICTS);
        script.pass(Duration.ofMillis(100));
        assertThat(fault(script, 2)).as("the leader yields").isEqualTo(ReplicaFault.SUSPECT);
    }

    /**
     * Returns a history in which the disk of broker 2 is back in a state before the first record,
     * and no fault was reported.
     */
    private static ReplicationScript withAnOldCopyAt2(String... values) throws IOException {
        ReplicationScript script = new ReplicationScript(2, Map.of("flush", "os"));
        script.elect(1, 1, 2);
        script.append(1, values);
        script.replicate(2);
        script.invariants().mayLose();
        script.powerCut(2);
        script.start(2);
        return script;
    }

    /** P21: under flush=os, a crash of the process loses nothing that was acknowledged. */
    @Test
    void p21UnderFlushOsAProcessCrashLosesNothingAndAPowerCutMay() throws IOException {
        ReplicationScript script = new ReplicationScript(2, Map.of("flush", "os"));
        script.elect(1, 1, 2);
        script.append(1, "a");
        script.replicate(2);
        script.broker(2).processCrash();
        script.start(2);
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("a");
        script.append(1, "b");
        script.replicate(2);
        script.broker(2).powerCut(PowerCut.DROP_ALL_UNSYNCED);
        script.elect(1, 1);
        script.start(2);
        assertThat(ScriptInvariants.values(script.broker(2).log()))
                .as("recovery fsynced the first record (P18)")
                .containsExactly("a");
        script.replicate(2);
        assertThat(ScriptInvariants.values(script.broker(2).log())).containsExactly("a", "b");
    }

    private static ReplicationScript committed(String... values) throws IOException {
        ReplicationScript script = new ReplicationScript(2);
        script.elect(1, 1, 2);
        for (String value : values) {
            script.append(1, value);
            script.replicate(2);
        }
        return script;
    }

    private static void flipMiddleBit(ReplicationScript script, int id) {
        SimulatedDisk disk = script.broker(id).disk();
        Path file = script.broker(id).logFile();
        disk.flipBit(file, disk.contents(file).length / 2, 0);
    }

    private static void flipLastBit(ReplicationScript script, int id) {
        SimulatedDisk disk = script.broker(id).disk();
        Path file = script.broker(id).logFile();
        disk.flipBit(file, disk.contents(file).length - 1, 0);
    }

    private static ReplicaFault fault(ReplicationScript script, int id) {
        var reports = script.broker(id).reports();
        assertThat(reports).isNotEmpty();
        return reports.get(reports.size() - 1).fault();
    }
}
