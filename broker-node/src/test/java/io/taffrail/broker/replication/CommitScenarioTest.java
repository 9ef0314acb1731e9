// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.broker.replication.api.FollowerOpenOutcome;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.leader.LeaderReplica;
import io.taffrail.logstore.AppendResult;
import io.taffrail.logstore.LogPin;
import io.taffrail.model.Acks;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.ReportedTransactionPart;
import io.taffrail.model.batch.ProducedBatch;
import io.taffrail.model.batch.TransactionMarkers;
import io.taffrail.model.batch.WriterIds;
import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/**
 * Tests when the high watermark moves, and when waiting requests are answered (P13, P15, P16, I3,
 * I4, I7).
 */
class CommitScenarioTest {
    @Test
    void i4NothingIsAcknowledgedBeforeEveryMemberHasItOnItsDisk() throws IOException {
        ReplicationScript script = new ReplicationScript(3);
        script.elect(1, 1, 2, 3);
        script.replicate(2, 3);
        script.broker(1).holdFsyncs();
        script.broker(3).holdFsyncs();
        var waiting = script.append(1, "a");
        script.replicate(2, 3);
        assertThat(waiting).isNotDone();
        script.broker(1).releaseFsyncs();
        assertThat(waiting).as("broker 3 has the record only in memory").isNotDone();
        assertThat(script.broker(1).leader().highWatermark()).hasValue(0);
        script.broker(3).releaseFsyncs();
        script.acknowledge(3);
        assertThat(waiting).isCompletedWithValue(Optional.empty());
    }

    /** P13, KIP-207: the new leader does not know yet what the former one committed. */
    @Test
    void p13ANewLeaderTellsNoHighWatermarkBeforeItsEpochsFirstOffset() throws IOException {
        ReplicationScript script = new ReplicationScript(3);
        script.elect(1, 1, 2, 3);
        script.follow(2);
        script.follow(3);
        var committed = script.append(1, "a");
        script.push(2);
        script.push(3);
        script.acknowledge(2);
        script.acknowledge(3);
        assertThat(committed).isCompletedWithValue(Optional.empty());
        script.powerCut(1);
        script.elect(2, 2, 3);
        assertThat(script.broker(2).log().highWatermark())
                .as("broker 2 did not receive the high watermark")
                .isZero();
        assertThat(script.broker(2).leader().highWatermark()).isEmpty();
        script.follow(3);
        assertThat(script.broker(2).leader().highWatermark()).hasValue(1);
    }

    @Test
    void p13AFollowerTakesNoHighWatermarkFromALeaderThatKnowsNone() throws IOException {
        ReplicationScript script = new ReplicationScript(3);
        script.elect(1, 1, 2, 3);
        script.append(1, "a");
        script.replicate(2);
        script.elect(2, 2, 3);
        script.follow(1);
        assertThat(script.subscription(1).marks().highWatermark()).isEmpty();
        script.marks(1);
        assertThat(script.broker(1).log().highWatermark()).isZero();
    }

    @Test
    void p15WhoWaitsIsToldAtEveryEpochChangeAlsoWithTheSameLeader() throws IOException {
        ReplicationScript script = new ReplicationScript(2);
        script.elect(1, 1, 2);
        var waiting = script.append(1, "a");
        LeaderReplica former = script.broker(1).leader();
        script.elect(1, 1, 2);
        assertThat(error(waiting)).isEqualTo(LogError.NOT_LEADER);
        assertThat(former.ended()).isPresent();
        var late =
                former.submit(
                                List.of(batch("late")),
                                OptionalLong.empty(),
                                Acks.ALL,
                                ReplicationScript.TIMEOUT,
                                () -> true)
                        .join();
        assertThat(error(ReplicationScript.answer(late))).isEqualTo(LogError.NOT_LEADER);
        assertThat(script.broker(1).log().logEndOffset()).as("nothing was written").isEqualTo(1);
    }

    @Test
    void p15TooFewReplicasAreSaidBeforeAnythingIsWritten() throws IOException {
        ReplicationScript script = new ReplicationScript(2);
        script.elect(1, 1);
        assertThat(error(script.append(1, "a"))).isEqualTo(LogError.NOT_ENOUGH_REPLICAS);
        assertThat(script.broker(1).log().logEndOffset()).isZero();
    }

    @Test
    void p15AnIsrThatShrinksAfterTheAppendIsWaitedForUntilTheTimeout() throws IOException {
        ReplicationScript script = new ReplicationScript(2);
        script.elect(1, 1, 2);
        script.follow(2);
        var late = script.append(1, "a");
        script.isr(1);
        assertThat(late).as("the record is written and may still be committed").isNotDone();
        script.pass(ReplicationScript.TIMEOUT.plusSeconds(1));
        assertThat(error(late)).isEqualTo(LogError.NOT_COMMITTED_IN_TIME);
        script.isr(1, 2);
        script.replicate(2);
        assertThat(script.broker(1).leader().highWatermark()).hasValue(1);
    }

    @Test
    void p15AcksOfTheLeaderAreTakenUpToABound() throws IOException {
        ReplicationScript script = new ReplicationScript(2);
        script.elect(1, 1);
        String[] values = new String[100_000];
        Arrays.fill(values, "");
        ProducedBatch large = batch(values);
        Optional<LogFailure> refused = Optional.empty();
        int taken = 0;
        while (refused.isEmpty() && taken < 100) {
            refused =
                    ReplicationScript.now(
                            ReplicationScript.answer(
                                    script.broker(1)
                                            .leader()
                                            .submit(
                                                    List.of(large),
                                                    OptionalLong.empty(),
                                                    Acks.LEADER,
                                                    ReplicationScript.TIMEOUT,
                                                    () -> true)
                                            .join()));
            taken += refused.isEmpty() ? 1 : 0;
        }
        assertThat(refused.orElseThrow().error()).isEqualTo(LogError.NOT_ENOUGH_REPLICAS);
        assertThat(taken).isEqualTo(11); // a little over 1,048,576 records
    }

    /** I4: a retry is answered when the original would be, even by a new leader. */
    @Test
    void p23ADuplicateIsAnsweredOnceTheOriginalIsCommittedAfterAFailover() throws IOException {
        ReplicationScript script = new ReplicationScript(3);
        script.elect(1, 1, 2, 3);
        ProducedBatch batch = ReplicationScript.records("a").producer(9, 0, 0).build();
        script.append(1, Acks.ALL, batch);
        script.follow(2);
        script.push(2);
        script.powerCut(1);
        script.elect(2, 2, 3);
        AppendTicket.Accepted again = (AppendTicket.Accepted) script.append(2, Acks.ALL, batch);
        AppendResult.Duplicate duplicate = (AppendResult.Duplicate) again.results().get(0);
        assertThat(duplicate.stored().orElseThrow().baseOffset()).isZero();
        assertThat(again.acknowledged()).as("broker 3 has nothing yet").isNotDone();
        script.replicate(3);
        assertThat(again.acknowledged()).isCompletedWithValue(Optional.empty());
        assertThat(ScriptInvariants.values(script.broker(3).log())).containsExactly("a");
    }

    /**
     * I3, I7: a replica that is about to join counts for the high watermark, but not for the min
     * ISR.
     */
    @Test
    void i7AMemberCountsFromItsProposalOnAndForTheMinimumOnceItIsCommitted() throws IOException {
        ReplicationScript script = new ReplicationScript(3);
        script.elect(1, 1, 2);
        script.replicate(2, 3);
        assertThat(script.broker(1).proposal().orElseThrow().isr()).hasSize(3);
        var waiting = script.append(1, "a");
        script.push(2);
        script.acknowledge(2);
        assertThat(waiting).as("broker 3 is about to join").isNotDone();
        script.grant();
        assertThat(waiting).isNotDone();
        script.replicate(3);
        assertThat(waiting).isCompletedWithValue(Optional.empty());
    }

    @Test
    void i8AFollowerJoinsOnlyWithWhatItHasOnItsDisk() throws IOException {
        ReplicationScript script = new ReplicationScript(3);
        script.elect(1, 1, 2);
        script.append(1, "a");
        script.replicate(2);
        script.broker(3).holdFsyncs();
        script.follow(3);
        script.push(3);
        script.acknowledge(3);
        assertThat(script.broker(1).proposal()).isEmpty();
        script.broker(3).releaseFsyncs();
        script.acknowledge(3);
        assertThat(script.broker(1).proposal()).isPresent();
    }

    /** P16: the leader moves the log start, and answers once every member has it durably. */
    @Test
    void p16DeletedRecordsAreAnsweredWhenEveryMemberDeletedThem() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        CompletableFuture<PartitionLeader.DeleteOutcome> deleted =
                script.broker(1).leader().deleteRecords(OptionalLong.of(2));
        assertThat(script.broker(1).log().logStartOffset()).isEqualTo(2);
        assertThat(deleted).isNotDone();
        script.marks(2);
        assertThat(deleted)
                .as("broker 2 has the log start, but the leader does not know it")
                .isNotDone();
        script.acknowledge(2);
        assertThat(deleted).isCompletedWithValue(new PartitionLeader.DeleteOutcome.Deleted(2));
        script.powerCut(2);
        script.start(2);
        assertThat(script.broker(2).log().logStartOffset()).as("durably").isEqualTo(2);
    }

    @Test
    void k11AnUncleanLeaderAbortsAStagedShareWhoseMarkerItMayLack() throws IOException {
        ReplicationScript script = new ReplicationScript(2);
        script.elect(1, 1, 2);
        long writer = WriterIds.of(1, 0, 1);
        script.append(
                1,
                Acks.ALL,
                ReplicationScript.records("a")
                        .producer(writer, TransactionMarkers.STAGED, 0)
                        .build());
        script.replicate(2);
        script.elect(2, 1, 2);
        assertThat(script.broker(2).leader().shares().open())
                .as("after a clean election")
                .hasSize(1);
        ReportedTransactionPart reported = script.broker(2).leader().shares().report(writer);

        script.electUncleanly(1);

        assertThat(script.broker(1).leader().shares().open()).isEmpty();
        assertThat(
                        script.broker(1)
                                .leader()
                                .shares()
                                .end(writer, reported, true, Duration.ofSeconds(1)))
                .as("a marker for another epoch")
                .isCompletedExceptionally();
    }

    @Test
    void b5RecordsAreDeletedOnlyWhenABackupHasThem() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        LogPin pin = LogPin.place(script.broker(1).log(), 3);
        var refused = script.broker(1).leader().deleteRecords(OptionalLong.of(3));
        script.pass(Duration.ofSeconds(11));
        assertThat(ReplicationScript.now(refused).toString()).contains("a backup is copying");
        var _ = script.broker(1).leader().deleteRecords(OptionalLong.of(2));
        script.pass(Duration.ofSeconds(1));
        assertThat(script.broker(1).log().logStartOffset()).isZero();

        pin.close();
        script.pass(Duration.ofMillis(100));

        assertThat(script.broker(1).log().logStartOffset()).isEqualTo(2);
    }

    @Test
    void p16ANewLeaderNeverLowersTheLogStart() throws IOException {
        ReplicationScript script = committed("a", "b", "c");
        var unanswered = script.broker(1).leader().deleteRecords(OptionalLong.of(2));
        script.elect(2, 1, 2);
        assertThat(ReplicationScript.now(unanswered))
                .isInstanceOf(PartitionLeader.DeleteOutcome.Refused.class);
        script.replicate(1);
        assertThat(script.broker(2).log().logStartOffset()).isZero();
        assertThat(script.broker(1).log().logStartOffset()).isEqualTo(2);
        script.elect(1, 1, 2);
        script.replicate(2);
        assertThat(script.broker(2).log().logStartOffset()).isEqualTo(2);
    }

    @Test
    void p16AFollowerDeletesNothingThatIsNotCommittedThere() throws IOException {
        ReplicationScript script = committed("a", "b");
        script.elect(1, 1);
        script.minIsr(1);
        script.append(1, "c");
        assertThat(script.broker(1).leader().deleteRecords(OptionalLong.of(3))).isCompleted();
        script.follow(2);
        script.marks(2);
        assertThat(script.broker(2).log().logStartOffset())
                .isLessThanOrEqualTo(script.broker(2).log().highWatermark());
    }

    /**
     * Returns a history in which brokers 1 and 2 are in sync and have deleted "a" and "b". Broker 3
     * has nothing.
     */
    private static ReplicationScript deletedInsideTheSecondEntry() throws IOException {
        ReplicationScript script = new ReplicationScript(3);
        script.elect(1, 1, 2);
        script.append(1, "a");
        script.append(1, "b", "c", "d");
        script.replicate(2);
        var _ = script.broker(1).leader().deleteRecords(OptionalLong.of(2));
        script.replicate(2);
        return script;
    }

    /**
     * P16: a replica whose log ends below the log start begins again there, even inside an entry.
     */
    @Test
    void p16AReplicaBelowTheLogStartBeginsAgainThere() throws IOException {
        ReplicationScript script = deletedInsideTheSecondEntry();
        assertThat(script.follow(3))
                .hasOnlyElementsOfType(FollowerOpenOutcome.Restart.class)
                .hasSize(1);
        script.replicate(3);
        assertThat(script.broker(3).log().logStartOffset()).isEqualTo(2);
        assertThat(script.broker(3).log().logEndOffset()).isEqualTo(4);
        assertThat(script.broker(1).proposal().orElseThrow().isr()).hasSize(3);
    }

    /**
     * P16: the replica begins at the start of the entry, and so has deleted records until it
     * receives the leader's marks.
     */
    @Test
    void p16AReplicaThatBeganAgainJoinsOnceItHasTheLogStart() throws IOException {
        ReplicationScript script = deletedInsideTheSecondEntry();
        script.follow(3);
        script.push(3);
        script.acknowledge(3);
        assertThat(script.broker(3).log().logStartOffset()).isEqualTo(1);
        assertThat(script.broker(3).log().logEndOffset()).isEqualTo(4);
        assertThat(script.broker(1).proposal()).as("broker 3 would bring back b").isEmpty();
        script.marks(3);
        script.acknowledge(3);
        assertThat(script.broker(1).proposal().orElseThrow().isr()).hasSize(3);
    }

    /** P13, P16: below the min ISR, the leader knows no high watermark before a replica joins. */
    @Test
    void p16AReplicaHasTheLogStartBeforeItsLeaderKnowsTheHighWatermark() throws IOException {
        ReplicationScript script = deletedInsideTheSecondEntry();
        script.append(1, "e");
        script.push(2);
        script.elect(2, 2);
        script.follow(3);
        script.push(3);
        assertThat(script.subscription(3).marks().highWatermark()).isEmpty();
        script.marks(3);
        script.acknowledge(3);
        assertThat(script.broker(3).log().logStartOffset()).isEqualTo(2);
        assertThat(script.broker(2).proposal().orElseThrow().isr()).hasSize(2);
    }

    /**
     * P12: a member that is behind the log end for too long leaves, but not because of a pause of
     * the leader.
     */
    @Test
    void p12AMemberThatIsLateLeavesTheIsrAndComesBack() throws IOException {
        ReplicationScript script = new ReplicationScript(3);
        script.elect(1, 1, 2, 3);
        script.replicate(2, 3);
        script.append(1, "a");
        script.replicate(2);
        script.clock().advance(Duration.ofMinutes(1));
        script.broker(1).leader().tick();
        assertThat(script.broker(1).proposal()).as("the leader itself was paused").isEmpty();
        script.pass(ReplicationScript.LAG.plusSeconds(1));
        assertThat(script.broker(1).proposal().orElseThrow().isr()).hasSize(2);
        script.grant();
        assertThat(script.broker(1).leader().highWatermark()).hasValue(1);
        script.replicate(3);
        assertThat(script.broker(1).proposal().orElseThrow().isr()).hasSize(3);
    }

    private static ReplicationScript committed(String... values) throws IOException {
        ReplicationScript script = new ReplicationScript(2);
        script.elect(1, 1, 2);
        for (String value : values) {
            script.append(1, value);
        }
        script.replicate(2);
        assertThat(script.broker(2).log().highWatermark()).isEqualTo(values.length);
        return script;
    }

    private static ProducedBatch batch(String... values) {
        return ReplicationScript.records(values).build();
    }

    private static LogError error(CompletableFuture<Optional<LogFailure>> answer) {
        return ReplicationScript.now(answer).orElseThrow().error();
    }
}
