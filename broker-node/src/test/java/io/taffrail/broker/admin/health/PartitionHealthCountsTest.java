// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.v1.ClusterHealth;
import io.taffrail.broker.testing.SampleCluster;
import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerOnlyState;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.MetadataCommand.Move;
import io.taffrail.controller.decide.MetadataCommand.PartitionSelector;
import io.taffrail.model.cluster.MetadataChange.BrokerChanged;
import io.taffrail.model.cluster.MetadataChange.MoveThrottleChanged;
import io.taffrail.model.cluster.MetadataChange.PartitionChanged;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

class PartitionHealthCountsTest {
    private static final String TOPIC = "orders";
    private static final MoveThrottleChanged THROTTLE =
            new MoveThrottleChanged(OptionalLong.of(100_000));

    /** Returns the image after the controllers accepted a move of the only partition. */
    private static MetadataImage moved(MetadataImage image, Integer... target) {
        ControllerState state = new ControllerState(image, ControllerOnlyState.EMPTY);
        MetadataVersion at = SampleCluster.next(image).version();
        PartitionSelector partition =
                new PartitionSelector(TOPIC, Optional.of(SampleCluster.topicId(TOPIC)), 0);
        CommandResult decision =
                state.decide(
                        new MetadataCommand.ReassignPartitions(
                                List.of(new Move(partition, Optional.of(List.of(target)))),
                                OptionalLong.empty()),
                        at,
                        1);
        return state.after(decision, at).image();
    }

    @Test
    void aHealthyClusterStaysHealthyDuringAReassignment() {
        MetadataImage image =
                SampleCluster.withTopic(SampleCluster.withBrokers(1, 2, 3, 4), TOPIC, 1, 1, 2, 3);

        MetadataImage moving = moved(image, 1, 2, 4);

        ClusterHealth health = PartitionHealthCounts.of(moving);
        assertThat(health.getReassigningPartitionCount()).isEqualTo(1);
        assertThat(health.getUnderReplicatedPartitionCount()).isZero();
        assertThat(PartitionHealthCounts.outOfSync(moving)).isEmpty();
        assertThat(AssignmentHealth.throttledRepairs(moving.apply(THROTTLE))).isEmpty();
    }

    @Test
    void countsAnOutOfSyncReplicaDuringAReassignment() {
        PartitionEntry lacking =
                new PartitionEntry(
                        SampleCluster.topicId(TOPIC),
                        0,
                        List.of(
                                SampleCluster.replica(1, ReplicaFault.NONE),
                                SampleCluster.replica(2, ReplicaFault.NONE),
                                SampleCluster.replica(3, ReplicaFault.NONE)),
                        OptionalInt.of(1),
                        0,
                        0,
                        List.of(1, 2),
                        List.of(),
                        List.of(),
                        2,
                        false,
                        List.of(),
                        List.of());
        MetadataImage image =
                SampleCluster.after(
                        SampleCluster.withTopic(
                                SampleCluster.withBrokers(1, 2, 3, 4), TOPIC, 1, 1, 2, 3),
                        new PartitionChanged(lacking));

        MetadataImage moving = moved(image, 1, 3, 4);

        assertThat(PartitionHealthCounts.of(moving).getUnderReplicatedPartitionCount())
                .isEqualTo(1);
        assertThat(PartitionHealthCounts.outOfSync(moving)).containsOnlyKeys(3);
        assertThat(AssignmentHealth.throttledRepairs(moving)).isEmpty();
        assertThat(AssignmentHealth.throttledRepairs(image.apply(THROTTLE))).isEmpty();
        assertThat(
                        AssignmentHealth.throttledRepairs(moving.apply(THROTTLE))
                                .orElseThrow()
                                .getAdvice())
                .contains("100000 bytes per second", "--throttle");
    }

    @Test
    void aPartitionLacksReplicasUntilAMoveAddsThem() {
        MetadataImage image =
                moved(
                        SampleCluster.withTopic(
                                SampleCluster.withBrokers(1, 2, 3), TOPIC, 2, 1, 2, 3),
                        1);

        var problem = AssignmentHealth.lackingReplicas(image).orElseThrow();
        assertThat(problem.getSummary())
                .isEqualTo(
                        "1 partition with fewer replicas than the replication factor (orders-0)");
        assertThat(problem.getAdvice()).contains("topic alter orders --replication-factor 3");
        assertThat(AssignmentHealth.lackingReplicas(moved(image, 1, 2, 3))).isEmpty();
    }

    @Test
    void namesTheBrokerThatAMoveWaitsFor() {
        MetadataImage image =
                moved(SampleCluster.withTopic(SampleCluster.withBrokers(1, 2), TOPIC, 1, 1), 2);
        assertThat(AssignmentHealth.stalledMoves(image)).isEmpty();

        image = image.apply(new BrokerChanged(SampleCluster.broker(2).withReadOnly(true)));
        assertThat(AssignmentHealth.stalledMoves(image).orElseThrow().getAdvice())
                .contains("brokers [2]");
    }
}
