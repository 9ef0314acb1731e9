// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.LogCompactor;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.testsupport.Operation;
import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Tests the repair of a replica whose leader is damaged too, but at other offsets (P19). */
class RepairScenarioTest {
    private static final int RECORDS = 12;
    private static final String PADDING = "-".repeat(200); // three entries fill a segment

    private ReplicationScript script;

    @Test
    void p19TwoReplicasThatAreDamagedAtDifferentOffsetsLoseNothing() throws IOException {
        for (int own = 0; own < RECORDS; own++) {
            for (int leaders = 0; leaders < RECORDS; leaders++) {
                if (own != leaders) {
                    commitInThreeEpochs();
                    damageAndRepair(own);

                    leaderFindsDamage(leaders);
                    script.copyAroundDamage(2);

                    assertThat(values(2)).as("damage at %d and %d", own, leaders).isEqualTo(all());
                }
            }
        }
    }

    @Test
    void p19TheRepairedReplicaRepairsItsLeaderAndBothReleaseWhatTheyKept() throws IOException {
        commitInThreeEpochs();
        damage(2, 9);
        damageAndRepair(1);
        leaderFindsDamage(5);
        script.copyAroundDamage(2);
        script.replicate(2);

        script.records(2, ReplicaFault.NONE);
        script.elect(2, 2);
        script.replicate(1);
        script.records(1, ReplicaFault.NONE);
        script.isr(1, 2);

        for (int id = 1; id <= 2; id++) {
            assertThat(values(id)).isEqualTo(all());
            assertThat(files(id, ".kept")).isNotEmpty();
            script.broker(id).tendRepairs();
            assertThat(files(id, ".kept")).isEmpty();
            assertThat(files(id, ".removed")).isEmpty();
        }
    }

    @Test
    void p19KeptEntriesOutliveAPowerCutAndGoAsTheLogGrows() throws IOException {
        commitInThreeEpochs();
        damageAndRepair(1);
        script.powerCut(2);
        script.start(2);
        int kept = files(2, ".kept").size();
        script.follow(2);
        for (int i = 0; i < 6; i++) {
            script.deliver(2, script.read(2).orElseThrow());
        }

        script.broker(2).tendRepairs();

        assertThat(files(2, ".kept")).hasSize(kept - 2);
        leaderFindsDamage(8);
        script.copyAroundDamage(2);
        assertThat(values(2)).isEqualTo(all());
    }

    @Test
    void p19ALogThatIsReplacedWholeKeepsItsEntries() throws IOException {
        commitInThreeEpochs();
        script.broker(1).log().advanceLogStart(2);
        script.replicate(2);
        damage(2, 0);
        script.powerCut(2);
        script.broker(2)
                .disk()
                .deleteQuietly(script.broker(1).log().directory().resolve("checkpoint"));
        script.start(2);
        script.records(2, ReplicaFault.CORRUPT);
        script.isr(1);
        assertThat(script.broker(2).log().logEndOffset()).isZero();

        leaderFindsDamage(7);
        script.copyAroundDamage(2);

        assertThat(values(2)).isEqualTo(all().subList(2, RECORDS));
    }

    @Test
    void p19ACompactedLogIsRepairedBelowItsTombstoneHorizon() throws IOException {
        for (List<Integer> ownAndLeaders : List.of(List.of(2, 5), List.of(5, 2))) {
            script =
                    new ReplicationScript(
                            2,
                            Map.of(
                                    "segment.bytes",
                                    "1024",
                                    "cleanup.policy",
                                    "compact",
                                    "delete.retention.ms",
                                    "0"));
            script.invariants().compacts();
            script.elect(1, 1, 2);
            for (int i = 0; i < 20; i++) {
                script.append(
                        1, i == 8 ? "gone=" : (i == 0 ? "gone" : "key" + i) + "=" + i + PADDING);
                script.replicate(2);
            }
            for (int pass = 0; pass < 3; pass++) {
                compact(1);
                compact(2);
                script.replicate(2);
                script.replicate(2);
            }
            assertThat(script.broker(1).log().tombstoneHorizon()).isEqualTo(9);
            List<String> compacted = values(1);
            damageAndRepair(ownAndLeaders.get(0));
            script.follow(2);

            leaderFindsDamage(ownAndLeaders.get(1));
            script.copyAroundDamage(2);

            assertThat(values(2)).isEqualTo(compacted);
        }
    }

    /** I2: the kept entries belong to an epoch that the new leader never had. */
    @Test
    void p19KeptEntriesOfAnotherHistoryStayOut() throws IOException {
        for (int leaders = 2; leaders < 5; leaders++) {
            script = new ReplicationScript(2);
            script.elect(2, 1, 2);
            for (String value : List.of("a", "b")) {
                script.append(2, value);
                script.replicate(1);
            }
            script.elect(2, 1, 2);
            for (String value : List.of("x", "y", "z")) {
                script.append(2, value);
            }
            script.elect(1, 1, 2);
            for (String value : List.of("c", "d", "e")) {
                script.append(1, value);
            }
            damageAndRepair(0);

            leaderFindsDamage(leaders);
            script.copyAroundDamage(2);

            assertThat(values(2)).isEqualTo(List.of("a", "b", "c", "d").subList(0, leaders));
        }
    }

    @Test
    void p19OnlyKeptFilesWithLostRecordsStayAfterAnOperatorAccepts() throws IOException {
        commitInThreeEpochs();
        script.invariants().mayLose();
        damageAndRepair(1);
        damage(1, 7);
        leaderFindsDamage(1);
        script.copyAroundDamage(2);

        script.acceptLoss();
        script.replicate(2);
        script.records(2, ReplicaFault.NONE);
        script.isr(1, 2);
        script.broker(2).tendRepairs();

        assertThat(files(2, ".kept")).isEmpty();
        assertThat(files(2, ".removed"))
                .map(file -> file.getFileName().toString().replaceAll("^0+|\\..*", ""))
                .containsExactly("1-3", "6-9");
    }

    @Test
    void p19DamageThatAFaultyReplicaFindsLaterIsRepairedWithoutNewMetadata() throws IOException {
        commitInThreeEpochs();
        damageAndRepair(7);
        damage(2, 1);
        scrub(2);

        script.broker(2).tendRepairs();
        script.replicate(2);

        assertThat(values(2)).isEqualTo(all());
    }

    @Test
    void p19ARepairThatFailsIsRepeated() throws IOException {
        commitInThreeEpochs();
        script.broker(2)
                .disk()
                .failNext(
                        Operation.matching(Operation.Kind.FORCE, "*.kept"),
                        new IOException("no luck"));
        damageAndRepair(7);
        assertThat(script.broker(2).log().damage()).isNotEmpty();

        script.broker(2).tendRepairs();
        script.replicate(2);

        assertThat(values(2)).isEqualTo(all());
    }

    @Test
    void p19ASegmentThatIsDeletedUnderItsLogIsCopiedAgain() throws IOException {
        for (int segment = 0; segment < RECORDS / 3; segment++) {
            commitInThreeEpochs();
            script.invariants().leavesOut(2);
            PartitionLog log = script.broker(2).log();
            log.checkpoint();
            log.checkpoint(); // an idle log holds no file
            script.broker(2).disk().deleteQuietly(files(2, ".log").get(segment));
            new ScrubRound(() -> List.of(log), script.broker(2).disk(), Path.of("/data")).advance();

            script.records(2, ReplicaFault.CORRUPT);
            script.isr(1);
            script.replicate(2);

            assertThat(values(2)).isEqualTo(all());
            assertThat(script.broker(2).hasFailedDirectory()).isFalse();
        }
    }

    @Test
    @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void p19ALogThatLacksAnySegmentAtItsStartRepairsItsLeader() throws IOException {
        for (int segment = 0; segment < RECORDS / 3; segment++) {
            commitInThreeEpochs();
            stopAndDelete(2, segment);
            script.start(2);
            script.records(2, ReplicaFault.CORRUPT);
            script.isr(1);

            leaderFindsDamage((3L * segment + 4) % RECORDS);
            script.copyAroundDamage(2);

            assertThat(values(2)).as("without segment %d", segment).isEqualTo(all());
        }
    }

    @Test
    void p19AReplicaReplacesAShortenedLeaderWithTheRecordsThatThatHasLost() throws IOException {
        commitInThreeEpochs();
        script.invariants().mayLose();
        damageAndRepair(1);
        leaderLosesItsLastSegment();

        script.follow(2);
        script.marks(2);
        script.copyAroundDamage(2);
        script.records(2, ReplicaFault.NONE);
        script.replicate(2);

        assertThat(script.broker(1).proposal().orElseThrow().isr()).hasSize(2);
        script.elect(2, 2);
        script.replicate(1);
        assertThat(values(1)).isEqualTo(all());
        assertThat(values(2)).isEqualTo(all());
    }

    @Test
    void p19AReplicaStillTruncatesWhereAShortenedLeaderHasOtherRecords() throws IOException {
        script = new ReplicationScript(2, Map.of("segment.bytes", "1024"));
        script.invariants().mayLose();
        script.elect(2, 1, 2);
        script.append(2, all().get(0));
        script.replicate(1);
        script.append(2, "never committed");
        script.elect(1, 1);
        script.minIsr(1);
        for (String value : all().subList(1, RECORDS)) {
            script.append(1, value);
        }
        leaderLosesItsLastSegment();

        script.follow(2);
        script.marks(2);
        assertThat(script.broker(2).log().highWatermark()).isLessThan(2);
        script.copyAroundDamage(2);

        assertThat(values(2)).isEqualTo(all().subList(0, 9));
    }

    private void leaderLosesItsLastSegment() throws IOException {
        stopAndDelete(1, 3);
        script.start(1);
        script.records(1, ReplicaFault.CORRUPT);
        script.recordsShortLog(9);
        script.elect(1, 1);
    }

    private void stopAndDelete(int id, int segment) throws IOException {
        Path file = files(id, ".log").get(segment);
        script.broker(id).cleanStop();
        script.broker(id).disk().deleteQuietly(file);
    }

    /** Epochs begin at the offsets 6 and 10: with a segment, and inside one. */
    private void commitInThreeEpochs() throws IOException {
        script = new ReplicationScript(2, Map.of("segment.bytes", "1024"));
        for (int i = 0; i < RECORDS; i++) {
            if (i == 0 || i == 6 || i == 10) {
                script.elect(1, 1, 2);
            }
            script.append(1, all().get(i));
            script.replicate(2);
        }
    }

    private static List<String> all() {
        return IntStream.range(0, RECORDS).mapToObj(i -> i + PADDING).toList();
    }

    private void damageAndRepair(long offset) throws IOException {
        damage(2, offset);
        scrub(2);
        script.records(2, ReplicaFault.CORRUPT);
        script.isr(1);
    }

    private void leaderFindsDamage(long offset) throws IOException {
        damage(1, offset);
        scrub(1);
        script.records(1, ReplicaFault.CORRUPT);
    }

    /** Changes a bit in the records of the entry at an offset. */
    private void damage(int id, long offset) throws IOException {
        SimulatedDisk disk = script.broker(id).disk();
        for (Path file : files(id, ".log")) {
            ByteBuffer entries = ByteBuffer.wrap(disk.contents(file));
            for (int at = 0;
                    at < entries.limit();
                    at += RecordBatchLayout.entryBytes(entries, at)) {
                if (RecordBatchLayout.baseOffset(entries, at) == offset) {
                    disk.flipBit(file, at + RecordBatchLayout.entryBytes(entries, at) - 1L, 0);
                    return;
                }
            }
        }
        throw new AssertionError("no entry begins at offset " + offset);
    }

    private void scrub(int id) throws IOException {
        PartitionLog log = script.broker(id).log();
        long next = log.logStartOffset();
        do {
            next = log.scrub(next, 1 << 20);
        } while (next > log.logStartOffset());
    }

    private void compact(int id) throws IOException {
        ScriptBroker broker = script.broker(id);
        script.clock().advance(Duration.ofSeconds(1));
        new LogCompactor(broker.log(), 1 << 20)
                .run(
                        script.clock().wallMs(),
                        () -> ReplicaCompaction.tombstoneEnd(broker.local(), broker.log()));
    }

    private List<Path> files(int id, String suffix) throws IOException {
        List<Path> files =
                new ArrayList<>(script.broker(id).disk().list(script.broker(id).log().directory()));
        files.removeIf(file -> !file.toString().endsWith(suffix));
        return files;
    }

    private List<String> values(int id) {
        return ScriptInvariants.values(script.broker(id).log());
    }
}
