// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.broker.replication.api.FollowerOpenOutcome;
import io.taffrail.broker.state.directory.StrayDeletionRule;
import io.taffrail.broker.state.directory.StrayLog;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.ReplicaFault;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests when a log that is no longer placed on its broker gives its space back (P4). */
class StrayScenarioTest {
    private final ReplicationScript script = new ReplicationScript(3);
    private final ScriptBroker third = script.broker(3);

    StrayScenarioTest() throws IOException {
        script.elect(1, 1, 2, 3);
    }

    @Test
    void p4ALogThatHasMovedAwayIsDeletedAtOnceEvenWithoutAFreeByte() throws IOException {
        Path logs = third.log().directory().getParent();
        third.disk().setCapacityBytes(0);
        script.assign(1, 2);

        assertThat(third.deleteStrays(false)).hasSize(1);
        assertThat(third.disk().list(logs)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void p4AReplicaThatMovesBackAfterACleanStopHasLostNothing(boolean movedWhileStopped)
            throws IOException {
        var _ = script.append(1, "a");
        script.replicate(2, 3);
        third.cleanStop();
        if (movedWhileStopped) {
            script.assign(1, 2);
            script.start(3);
        } else {
            script.start(3);
            script.assign(1, 2);
        }
        assertThat(third.deleteStrays(true)).hasSize(1);
        script.assign(1, 2, 3);
        assertThat(third.log().damage()).isEmpty();
        assertThat(third.reports()).isEmpty();
    }

    /** The broker will still hear of its removal, and may then delete what it has acknowledged. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void p12ALeaderCountsNoFollowerOfAnEarlierAssignment(boolean leaderMissesRemoval)
            throws IOException {
        script.replicate(2, 3);
        script.deaf(3);
        if (leaderMissesRemoval) {
            script.deaf(1);
        }
        script.assign(1, 2);
        script.add(3);
        script.hears(1);

        assertThat(script.subscription(3).ended()).isPresent();
        assertThat(script.open(3)).isInstanceOf(FollowerOpenOutcome.Refused.class);

        script.hears(3);
        assertThat(script.open(3)).isInstanceOf(FollowerOpenOutcome.Accepted.class);
    }

    @Test
    void p4AStrayStaysWhileItsPartitionIsInDanger() throws IOException {
        script.assign(1, 2);
        script.isr(1);
        assertThat(third.deleteStrays(false)).isEmpty();
        script.records(1, ReplicaFault.CORRUPT);
        assertThat(third.deleteStrays(true)).isEmpty();
        script.loseLeader();
        assertThat(third.deleteStrays(true)).isEmpty();

        script.elect(2, 2);
        assertThat(third.deleteStrays(true)).hasSize(1);
    }

    @Test
    void p4AgeDeletesNoStrayOfAPartitionWithoutALeader() {
        ScriptController controller =
                new ScriptController(List.of(3), Map.of(), id -> third.directoryId());
        controller.register(3);
        controller.elect(3, List.of(3));
        StrayLog stray =
                new StrayLog(Path.of(third.log().directory() + ".stray"), Duration.ofDays(1));
        assertThat(new StrayDeletionRule(controller.image(), 3, 0, false).deletes(stray)).isTrue();

        controller.loseLeader();

        assertThat(new StrayDeletionRule(controller.image(), 3, 0, false).deletes(stray)).isFalse();
        assertThat(new StrayDeletionRule(controller.image(), 3, 0, true).deletes(stray)).isTrue();
    }

    @Test
    void p4ALogOfAnUnknownTopicGoesEarlyOnlyForRoomAndWithCurrentMetadata() {
        ScriptController controller =
                new ScriptController(List.of(3), Map.of(), id -> third.directoryId());
        long epoch = controller.nextBrokerEpoch();
        controller.register(3);
        controller.elect(3, List.of(3));
        MetadataImage without =
                controller.image().apply(new MetadataChange.TopicDeleted(ReplicationScript.TOPIC));
        StrayLog stray = new StrayLog(Path.of(third.log().directory() + ".stray"), Duration.ZERO);

        assertThat(new StrayDeletionRule(without, 3, epoch, true).deletes(stray)).isTrue();
        assertThat(new StrayDeletionRule(without, 3, epoch, false).deletes(stray)).isFalse();
        assertThat(new StrayDeletionRule(without, 3, epoch + 1, true).deletes(stray)).isFalse();
        assertThat(new StrayDeletionRule(controller.image(), 3, epoch, true).deletes(stray))
                .isFalse();
    }
}
