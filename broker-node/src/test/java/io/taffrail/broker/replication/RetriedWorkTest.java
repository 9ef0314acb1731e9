// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.replication.api.ReplicaFaults;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Tests that a broker repeats work of which no change of the metadata reminds it. */
class RetriedWorkTest {
    private final ReplicationScript script = new ReplicationScript(2);
    private final ScriptBroker follower = script.broker(2);

    RetriedWorkTest() throws IOException {
        script.elect(1, 1, 2);
        script.append(1, "a");
        script.replicate(2);
        follower.tendRepairs();
    }

    @Test
    void p19AReportOfDamageIsRepeatedUntilItIsRecorded() throws IOException {
        follower.disk().flipBit(follower.logFile(), follower.log().sizeBytes() - 1, 0);
        follower.log().scrub(0, 1 << 20);

        assertRepeatedUntilRecorded(ReplicaFault.CORRUPT);
    }

    @Test
    void p19AWithdrawalIsRepeatedUntilItIsRecorded() throws IOException {
        script.records(2, ReplicaFault.SUSPECT);

        assertRepeatedUntilRecorded(ReplicaFault.NONE);
    }

    private void assertRepeatedUntilRecorded(ReplicaFault fault) throws IOException {
        follower.tendRepairs();
        follower.tendRepairs();
        script.records(2, fault);
        follower.tendRepairs();

        assertThat(follower.reports())
                .map(ReplicaFaults.Report::fault)
                .containsExactly(fault, fault, fault);
    }

    @Test
    void aLogThatFoundNoRoomIsOpenedOnceThereIsSome() throws IOException {
        script.minIsr(1);
        script.assign(1);
        assertThat(follower.deleteStrays(false)).hasSize(1);
        follower.disk().setCapacityBytes(0);
        script.assign(1, 2);
        assertThat(follower.openLog()).isEmpty();

        follower.disk().setCapacityBytes(1 << 30);
        follower.tendRepairs();
        script.replicate(2);

        assertThat(ScriptInvariants.values(follower.log())).containsExactly("a");
    }

    @Test
    void p19ALeaderWhoseLogCannotOpenHandsOverAndKeepsItsFiles() throws IOException {
        restartWithUnreadableLog();
        assertThat(follower.reports()).isEmpty();

        script.elect(2, 1, 2);
        follower.tendRepairs();
        script.records(2, ReplicaFault.CORRUPT);
        script.elect(1, 1);
        follower.disk().clearFailures();
        follower.tendRepairs();

        assertThat(ScriptInvariants.values(follower.log())).containsExactly("a");
        script.replicate(2);
        assertThat(follower.reports())
                .map(ReplicaFaults.Report::fault)
                .containsExactly(ReplicaFault.CORRUPT, ReplicaFault.CORRUPT, ReplicaFault.NONE);
    }

    @Test
    void p19TheOnlyReplicaInSyncLeadsOnceItsLogOpens() throws IOException {
        restartWithUnreadableLog();

        script.elect(2, 2);
        follower.disk().clearFailures();
        follower.tendRepairs();

        assertThat(follower.leads()).isTrue();
        assertThat(follower.reports()).isEmpty();
    }

    @Test
    void p19ALeaderWhoseLogCannotOpenHandsOverOnceAMemberOfTheElrCanLead() throws IOException {
        restartWithUnreadableLog();
        script.powerCut(1);
        script.recordsFailedDisk(1);
        script.elect(2, 2);
        script.elr(1);
        assertThat(follower.reports()).isEmpty();

        script.start(1);
        follower.completeMetadata();

        assertThat(follower.reports())
                .map(ReplicaFaults.Report::fault)
                .containsExactly(ReplicaFault.CORRUPT);
    }

    private void restartWithUnreadableLog() throws IOException {
        follower.cleanStop();
        follower.disk()
                .failAlways(
                        operation -> operation.toString().contains("orders-0"),
                        () -> new IOException("Permission denied"));
        script.start(2);
        assertThat(follower.openLog()).isEmpty();
    }

    @Test
    void aLogIsOpenedOnceItsErrorHasPassed() throws IOException {
        script.assign(1);
        follower.disk()
                .failAlways(
                        operation -> operation.toString().contains("checkpoint"),
                        () -> new IOException("Permission denied"));
        script.assign(1, 2);
        follower.tendRepairs();
        assertThat(follower.openLog()).isEmpty();

        follower.disk().clearFailures();
        follower.tendRepairs();

        assertThat(follower.local().follower()).isPresent();
    }
}
