// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.faults;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.faults.Fault.Leadership;
import io.taffrail.cluster.faults.Fault.Stage;
import io.taffrail.workload.Deadline;
import java.util.HashSet;
import java.util.Set;

/** Faults of single nodes. The other nodes continue. */
public enum NodeFaults implements Fault {
    /** Kills the leader, and restarts it when another node leads. */
    KILLED_LEADER {
        @Override
        public void strike(Stage stage) throws Exception {
            kill(stage, stage.leadership());
        }
    },
    /** Kills the active controller, and restarts it when another node is active. */
    KILLED_CONTROLLER {
        @Override
        public void strike(Stage stage) throws Exception {
            int active = activeController(stage);
            ClusterNode victim = stage.cluster().node(active);
            victim.kill();
            awaitOtherController(stage, active);
            stage.workload().awaitProgress();
            victim.start();
        }
    },
    /** Pauses the active controller until another node is active. It also leads partitions. */
    PAUSED_CONTROLLER {
        @Override
        public void strike(Stage stage) throws Exception {
            int active = activeController(stage);
            ClusterNode victim = stage.cluster().node(active);
            victim.pause();
            try {
                Deadline.await("node " + active + " is stopped", victim::isStopped);
                awaitOtherController(stage, active);
                stage.workload().awaitProgress();
            } finally {
                victim.resume();
            }
        }
    },
    /** Kills the leader and restarts it at once, possibly before another node notices. */
    RESTARTED_LEADER {
        @Override
        public void strike(Stage stage) throws Exception {
            ClusterNode leader = stage.leadership().leader();
            long pid = leader.pid();
            leader.kill();
            leader.start();
            assertThat(leader.pid()).as("process of node " + leader.id()).isNotEqualTo(pid);
        }
    },
    /**
     * Pauses the leader until another node leads. When it continues, it still believes that it
     * leads.
     */
    PAUSED_LEADER {
        @Override
        public void strike(Stage stage) throws Exception {
            Leadership leadership = stage.leadership();
            ClusterNode leader = leadership.leader();
            leader.pause();
            try {
                Deadline.await("node " + leader.id() + " is stopped", leader::isStopped);
                awaitOtherLeader(stage, leadership);
                stage.workload().awaitProgress();
            } finally {
                leader.resume();
            }
        }
    },
    /** Restarts each node in turn with SIGTERM. */
    ROLLING_RESTART {
        @Override
        public void strike(Stage stage) throws Exception {
            Set<Long> pids = new HashSet<>();
            for (ClusterNode node : stage.cluster().nodes()) {
                pids.add(node.pid());
                assertThat(node.terminate()).as("exit code of node " + node.id()).isZero();
                node.start();
                stage.observer().awaitInSync(node.id(), stage.topic());
            }
            assertThat(stage.cluster().nodes())
                    .as("processes that were never restarted")
                    .noneMatch(node -> pids.contains(node.pid()));
        }
    };

    private static void kill(Stage stage, Leadership leadership) throws Exception {
        ClusterNode leader = leadership.leader();
        leader.kill();
        awaitOtherLeader(stage, leadership);
        stage.workload().awaitProgress();
        leader.start();
    }

    private static void awaitOtherController(Stage stage, int before) throws Exception {
        stage.observer()
                .awaitCluster(
                        stage.observer().otherThan(before),
                        "has another active controller",
                        cluster -> cluster.activeControllerId().orElse(before) != before);
    }

    private static int activeController(Stage stage) throws Exception {
        return stage.observer().activeController(stage.leadership().leader().id());
    }

    /** Waits until another node leads, as proof that the fault had an effect. */
    static void awaitOtherLeader(Stage stage, Leadership before) throws Exception {
        int id = before.leader().id();
        stage.observer()
                .awaitPartition(
                        stage.observer().otherThan(id),
                        stage.topic(),
                        0,
                        "is led by another than %d in epoch %d".formatted(id, before.epoch()),
                        before::isOver);
    }
}
