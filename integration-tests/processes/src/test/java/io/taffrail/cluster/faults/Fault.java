// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.faults;

import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterProcesses;
import io.taffrail.cluster.Observer;
import io.taffrail.cluster.Workload;
import java.util.concurrent.atomic.AtomicReference;

/** Fault of a cluster, or a change that its operators make. */
public interface Fault {
    /** Returns the name for test reports. */
    @Override
    String toString();

    /**
     * Causes the fault, checks that it had an effect, and ends it. When this returns, the cluster
     * can recover. Fails if the fault had no effect, or if clients did not continue although they
     * must.
     */
    void strike(Stage stage) throws Exception;

    /**
     * Cluster on which a fault happens, with its clients.
     *
     * @param workload clients of one topic, active during the fault
     */
    record Stage(ClusterProcesses cluster, Observer observer, Workload workload) {
        /** Returns the workload's topic. */
        public String topic() {
            return workload.name();
        }

        /** Waits until the topic's first partition has a leader, and returns it. */
        Leadership leadership() throws Exception {
            int any = cluster.nodes().iterator().next().id();
            AtomicReference<PartitionDescription> led = new AtomicReference<>();
            observer.awaitPartition(
                    any,
                    topic(),
                    0,
                    "has a leader",
                    partition -> {
                        led.set(partition);
                        return partition.leaderId().isPresent();
                    });
            return new Leadership(
                    cluster.node(led.get().leaderId().getAsInt()), led.get().leaderEpoch());
        }
    }

    /** Leader and its epoch, read together because leadership can move at any time. */
    record Leadership(ClusterNode leader, int epoch) {
        boolean isOver(PartitionDescription partition) {
            return partition.leaderId().isPresent()
                    && partition.leaderId().getAsInt() != leader.id()
                    && partition.leaderEpoch() > epoch;
        }
    }
}
