// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.Links;
import io.taffrail.cluster.faults.Fault.Leadership;
import io.taffrail.cluster.faults.Fault.Stage;
import io.taffrail.workload.Deadline;
import java.time.Duration;

/** Network faults. The cluster needs relays. */
public enum NetworkFaults implements Fault {
    /** Blocks the leader's traffic with all other nodes until another node leads. */
    ISOLATED_LEADER {
        @Override
        void hinder(Stage stage, Leadership leadership, ClusterNode other) throws Exception {
            ClusterNode leader = leadership.leader();
            stage.cluster().isolate(leader.id());
            awaitHindered(stage, leader.id(), other.id());
            NodeFaults.awaitOtherLeader(stage, leadership);
            stage.workload().awaitProgress();
        }
    },
    /** Blocks only what the leader sends to other nodes, until another node leads. */
    MUTE_LEADER {
        @Override
        void hinder(Stage stage, Leadership leadership, ClusterNode other) throws Exception {
            ClusterNode leader = leadership.leader();
            stage.cluster().nodes().stream()
                    .map(ClusterNode::id)
                    .filter(id -> id != leader.id())
                    .forEach(id -> stage.cluster().links().cut(leader.id(), id));
            awaitHindered(stage, leader.id(), other.id());
            NodeFaults.awaitOtherLeader(stage, leadership);
            stage.workload().awaitProgress();
        }
    },
    /** Blocks the traffic between the leader and one other node. The third node reaches both. */
    PARTIAL_PARTITION {
        @Override
        void hinder(Stage stage, Leadership leadership, ClusterNode other) throws Exception {
            ClusterNode leader = leadership.leader();
            stage.cluster().links().cutBoth(leader.id(), other.id());
            awaitHindered(stage, leader.id(), other.id());
            stage.workload().awaitProgress();
        }
    },
    /** Delays each piece of data from the leader to one other node. */
    SLOW_LINK {
        @Override
        void hinder(Stage stage, Leadership leadership, ClusterNode other) throws Exception {
            ClusterNode leader = leadership.leader();
            stage.cluster().links().delay(leader.id(), other.id(), Duration.ofMillis(30));
            awaitHindered(stage, leader.id(), other.id());
            stage.workload().awaitProgress();
        }
    };

    abstract void hinder(Stage stage, Leadership leadership, ClusterNode other) throws Exception;

    @Override
    public void strike(Stage stage) throws Exception {
        Leadership leadership = stage.leadership();
        int other = stage.observer().otherThan(leadership.leader().id());
        try {
            hinder(stage, leadership, stage.cluster().node(other));
        } finally {
            stage.cluster().links().heal();
        }
    }

    /** Waits until the link has held or delayed data, as proof that the fault had an effect. */
    static void awaitHindered(Stage stage, int from, int to) throws Exception {
        Links links = stage.cluster().links();
        long before = links.hindered(from, to);
        Deadline.await(
                "data from node %d to node %d is held or delayed".formatted(from, to),
                () -> links.hindered(from, to) > before);
        assertThat(links.hindered(from, to)).isPositive();
    }
}
