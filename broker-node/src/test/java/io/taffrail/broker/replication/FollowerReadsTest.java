// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.replication.api.LeaderOffsets;
import io.taffrail.broker.replication.api.ReadableReplica;
import io.taffrail.logstore.LogSlice;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import java.util.OptionalLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests when a follower serves readers (P27). Broker 2 follows, and serves one record at first. */
class FollowerReadsTest {
    private ReplicationScript script;
    private ReadableReplica reads;
    private int wakes;

    @BeforeEach
    void follow() throws IOException {
        script = new ReplicationScript(3);
        script.elect(1, 1, 2, 3);
        script.append(1, "a");
        script.replicate(2, 3);
        reads = present();
        marks(script.subscription(2).marks());
        var _ = reads.subscribe(() -> wakes++);
        assertThat(reads.ended()).isEmpty();
    }

    private ReadableReplica present() {
        return script.broker(2).local().follower().orElseThrow().reads();
    }

    private void marks(LeaderOffsets marks) {
        script.broker(2).target().marks(subscription(), marks);
    }

    private long subscription() {
        return script.broker(2).target().acknowledgedState().subscription();
    }

    private void assertStopped() {
        assertThat(reads.ended()).isPresent();
        assertThat(wakes).isPositive();
    }

    @Test
    void servesOnlyCommittedRecordsAndWakesReadersOnlyForThem() throws IOException {
        script.append(1, "b");
        script.replicate(2);

        try (LogSlice slice = (LogSlice) reads.read(0, Integer.MAX_VALUE)) {
            assertThat(slice.nextOffset()).isOne();
        }
        assertThat(wakes).isZero();
    }

    @Test
    void stopsWhenItLacksCommittedRecords() {
        marks(new LeaderOffsets(OptionalLong.of(2), 0, 0, 0));
        assertStopped();
    }

    @Test
    void stopsWhenItsStableOffsetIsBelowTheLeaders() {
        assertThat(script.subscription(2).marks().stableOffset()).isOne();
        marks(new LeaderOffsets(OptionalLong.of(1), 0, 0, 2));
        assertStopped();
    }

    @Test
    void stopsOutsideTheIsr() throws IOException {
        script.isr(1, 3);
        assertStopped();
    }

    @Test
    void stopsWhenItIsSuspect() throws IOException {
        script.records(2, ReplicaFault.SUSPECT);
        assertStopped();
    }

    @Test
    void ignoresLateMarksOfAnEndedSubscription() {
        script.broker(2).target().unsubscribed(subscription());
        marks(script.subscription(2).marks());
        assertStopped();
    }

    @Test
    void servesNothingInANewEpochBeforeItsLeaderHasSentMarks() throws IOException {
        script.electUncleanly(3);
        assertStopped();
        assertThat(present().ended()).isPresent();
    }
}
