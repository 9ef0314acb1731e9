// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.replication.api.FollowerOpenOutcome;
import io.taffrail.broker.state.directory.StoredFormat;
import io.taffrail.logstore.LogCompactor;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.recovery.LogCheckpointFile;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.batch.WriterIds;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when the copy of a compacted log continues, and when it begins again (P22). */
class UnfinishedCopyTest {
    private static final int NEW = 4;

    private final ReplicationScript script;

    UnfinishedCopyTest() throws IOException {
        script =
                new ReplicationScript(
                        4,
                        Map.of(
                                "cleanup.policy",
                                "compact",
                                "segment.ms",
                                "1000",
                                "delete.retention.ms",
                                "0"));
        script.invariants().compacts();
        script.assign(1, 2, 3);
        script.elect(1, 1, 2);
        produce("a=1", "gone=deleted", "b=2", "c=3", "d=4", "e=5");
        script.replicate(3);
    }

    @Test
    void p22ACopyContinuesAfterAPauseRestartsAndAFailover() throws IOException {
        deleteWithoutThird();
        beginCopy();

        continueCopy();
        script.powerCut(NEW);
        script.start(NEW);
        continueCopy();
        script.powerCut(1);
        script.start(1);
        script.elect(1, 1, 2);
        continueCopy();
        script.elect(2, 1, 2);
        continueCopy();

        script.replicate(NEW);
        assertThat(values(NEW)).startsWith("1", "2", "3", "4", "5").doesNotContain("deleted");
    }

    @Test
    void p22AFollowerAdoptsTheHorizonOnceItHasCompactedThatFar() throws IOException {
        deleteWithoutThird();

        assertThat(values(2)).contains("null");
        assertThat(log(2).tombstoneHorizon()).isEqualTo(log(1).tombstoneHorizon());
    }

    @Test
    void p22ACopyDoesNotJoinTheValueOfOneLeaderToTheGapOfAnother() throws IOException {
        produce("gone=");
        roll();
        script.replicate(3);
        removeTombstonesWithoutThird();
        beginCopy();
        script.assign(1, 2, 3, NEW); // the third returns with value and tombstone
        script.elect(3, 1, 2, 3);
        script.follow(NEW);
        copyOneEntry();
        copyOneEntry();
        assertThat(values(NEW)).contains("deleted");

        script.elect(1, 1, 2, 3);
        script.replicate(NEW);

        assertThat(values(NEW)).isEqualTo(values(1));
        assertThat(script.broker(NEW).reports()).isEmpty();
    }

    @Test
    void p22ACopyThatWasAStrayBeginsAgain() throws IOException {
        deleteWithoutThird();
        beginCopy();
        script.assign(1, 2);
        script.assign(1, 2, NEW);

        assertThat(script.follow(NEW))
                .singleElement()
                .isInstanceOf(FollowerOpenOutcome.Restart.class);
    }

    @Test
    void p22ACopyFromBeforeAMigrationBeginsAgain() throws IOException {
        deleteWithoutThird();
        beginCopy();
        script.powerCut(NEW);
        StoredFormat.lower(script.broker(NEW).disk(), Path.of("/data"), 4);
        script.start(NEW);

        assertThat(script.follow(NEW))
                .singleElement()
                .isInstanceOf(FollowerOpenOutcome.Restart.class);
    }

    @Test
    void p22ACopyThatIsElectedHasNoHorizonAboveItsEnd() throws IOException {
        deleteWithoutThird();
        beginCopy();
        script.invariants().mayLose();

        script.electUncleanly(NEW);
        script.replicate(1);

        assertThat(log(NEW).tombstoneHorizon()).isEqualTo(1);
        assertThat(log(1).tombstoneHorizon()).isEqualTo(1);
        assertThat(script.follow(1)).isEmpty();
    }

    @Test
    void p22ACopyLeavesATransactionWhoseMarkerTheNextLeaderLacks() throws IOException {
        long writer = WriterIds.of(0, 0, 1);
        int epoch = script.leaderEpoch();
        for (int number = 0; number < 2; number++) {
            long offset = log(1).logEndOffset();
            log(1).appendAsLeader(
                            ReplicationScript.records("t" + number + "=old")
                                    .producer(writer, number, 0)
                                    .build(),
                            epoch);
            log(1).appendMarker(
                            new TransactionId(writer, number),
                            new ConfirmedShare(1, offset, epoch),
                            epoch);
        }
        deleteWithoutThird();
        produce("t0=new");
        roll();
        for (int pass = 0; pass < 4; pass++) {
            compact(2);
        }
        beginCopy();
        while (!log(NEW).hasOpenTransactions()) {
            copyOneEntry();
        }

        script.elect(2, 1, 2);
        assertThat(script.follow(NEW)).isEmpty();
        assertThat(values(NEW)).containsExactly("1", "2", "3", "4", "5");
        script.replicate(NEW);

        assertThat(log(NEW).openTransactions()).isEmpty();
        assertThat(values(NEW)).isEqualTo(values(2));
    }

    @Test
    void p22ARepairRestoresNoKeyThatWasDeletedWhileItsLogWasAStray() throws IOException {
        deleteWithoutThird();
        script.assign(1, 2, 3);
        ScriptBroker third = script.broker(3);
        third.disk().flipBit(third.logFile(), log(3).sizeBytes() - 1, 0);
        log(3).scrub(5, 1 << 20);
        script.records(3, ReplicaFault.CORRUPT);
        assertThat(log(3).kept().isEmpty()).isFalse();
        script.records(1, ReplicaFault.CORRUPT);
        script.isr(1);
        ScriptBroker first = script.broker(1);
        first.disk().flipBit(first.logFile(), first.disk().size(first.logFile()) - 1, 0);
        log(1).scrub(0, 1 << 20);

        script.copyAroundDamage(3);

        assertThat(values(3)).startsWith("1", "2");
        assertThat(removedFiles(3)).as("both parts of its former log").hasSize(2);
    }

    @Test
    void p22AStrayBringsNoKeyBackToALeaderThatHasLostItsCheckpoint() throws IOException {
        deleteWithoutThird();
        restartLeaderWithoutCheckpoint();

        script.add(3);
        script.replicate(3);

        assertThat(values(3)).isEqualTo(values(1));
        assertThat(script.broker(3).reports()).isEmpty();
        assertThat(removedFiles(3)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void p22ABrokerThatHasMissedItsRemovalBringsNoKeyBack(boolean wasStopped) throws IOException {
        script.deaf(3);
        deleteWithoutThird();
        restartLeaderWithoutCheckpoint();
        script.add(3);

        if (wasStopped) {
            script.broker(3).cleanStop();
            script.start(3);
        } else {
            script.hears(3);
        }
        script.replicate(3);

        assertThat(values(3)).isEqualTo(values(1));
        assertThat(script.broker(3).reports()).isEmpty();
    }

    @Test
    void p22AStrayWithADamagedTombstoneRestoresNoKeyBehindADamagedLeader() throws IOException {
        produce("gone=");
        roll();
        script.replicate(3);
        ScriptBroker third = script.broker(3);
        third.disk().flipBit(third.logFile(), third.disk().size(third.logFile()) - 1, 0);
        script.invariants().leavesOut(3);
        removeTombstonesWithoutThird();
        ScriptBroker first = script.broker(1);
        first.disk()
                .flipBit(
                        first.logFile(),
                        2L * ScriptInvariants.entries(log(1)).get(0).bytes().limit() - 1,
                        0);
        log(1).scrub(0, 1 << 20);
        script.isr(1);
        script.records(1, ReplicaFault.CORRUPT);

        script.add(3);
        log(3).scrub(0, 1 << 20);
        script.records(3, third.local().health().fault());
        script.copyAroundDamage(3);

        assertThat(values(3)).doesNotContain("deleted");
        assertThat(removedFiles(3)).as("its former segments").isNotEmpty();
    }

    /** A leader that was down during the return would not let the tombstone age anew. */
    @Test
    void p22AStrayShowsNoValueWhoseTombstoneHasBegunToAge() throws IOException {
        script.assign(1, 2);
        produce("gone=");
        roll();
        compact(1);
        compact(2);

        script.add(3);
        script.replicate(3);

        assertThat(values(3)).contains("null").doesNotContain("deleted");
    }

    @Test
    void p22AStrayThatReturnsWithoutALeaderIsEmptiedOnceThereIsOne() throws IOException {
        returnWithoutLeader();

        restartLeaderWithoutCheckpoint();
        script.replicate(3);

        assertThat(values(3)).isEqualTo(values(1));
    }

    @Test
    void p22AStrayThatIsElectedAsTheLastCopyKeepsItsRecords() throws IOException {
        returnWithoutLeader();
        script.invariants().mayLose();

        script.electUncleanly(3);

        assertThat(script.broker(3).leads()).isTrue();
        assertThat(values(3)).contains("1", "2", "3", "4", "5");
    }

    @Test
    void p22AStrayLeavesItsSegmentsToTheOperatorWhileTooFewReplicasAreInSync() throws IOException {
        deleteWithoutThird();
        script.isr(1);

        script.add(3);
        script.replicate(3);

        assertThat(values(3)).isEqualTo(values(1));
        assertThat(removedFiles(3)).isNotEmpty();
    }

    private void returnWithoutLeader() throws IOException {
        deleteWithoutThird();
        script.loseLeader();
        script.add(3);
        script.powerCut(3);
        script.start(3);
    }

    private void restartLeaderWithoutCheckpoint() throws IOException {
        Path checkpoint = log(1).directory().resolve(LogCheckpointFile.FILE_NAME);
        script.loseLeader();
        script.broker(1).cleanStop();
        script.broker(1).disk().delete(checkpoint);
        script.start(1);
        script.elect(1, 1, 2);
        assertThat(log(1).tombstoneHorizon()).isZero();
    }

    private List<Path> removedFiles(int id) throws IOException {
        return script.broker(id).disk().list(log(id).directory()).stream()
                .filter(file -> file.toString().endsWith(".removed"))
                .toList();
    }

    private void deleteWithoutThird() throws IOException {
        produce("gone=");
        roll();
        removeTombstonesWithoutThird();
    }

    private void removeTombstonesWithoutThird() throws IOException {
        script.assign(1, 2);
        script.replicate(2);
        compact(2);
        for (int pass = 0; pass < 3; pass++) {
            script.replicate(2);
            compact(1);
        }
        script.replicate(2);
        assertThat(values(1)).doesNotContain("deleted", "null");
    }

    private void beginCopy() throws IOException {
        script.add(NEW);
        script.follow(NEW);
        copyOneEntry();
    }

    private void continueCopy() throws IOException {
        assertThat(log(NEW).logEndOffset()).isLessThan(log(1).tombstoneHorizon());
        assertThat(script.follow(NEW)).isEmpty();
        copyOneEntry();
    }

    private void copyOneEntry() throws IOException {
        script.deliver(NEW, script.read(NEW).orElseThrow());
        script.marks(NEW);
    }

    private void produce(String... values) throws IOException {
        for (String value : values) {
            script.append(1, value);
        }
        script.replicate(2);
    }

    private void roll() throws IOException {
        for (String value : List.of("y=8", "z=9")) {
            script.clock().advance(Duration.ofSeconds(2));
            produce(value);
        }
    }

    private void compact(int id) throws IOException {
        script.clock().advance(Duration.ofSeconds(1));
        new LogCompactor(log(id), 1 << 20)
                .run(
                        script.clock().wallMs(),
                        () -> ReplicaCompaction.tombstoneEnd(script.broker(id).local(), log(id)));
    }

    private PartitionLog log(int id) {
        return script.broker(id).log();
    }

    private List<String> values(int id) {
        return ScriptInvariants.values(log(id));
    }
}
