// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.faults;

import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import java.time.Duration;
import java.util.List;

/** Faults of disks. Each method runs {@code happened} once its fault has taken place. */
final class DiskHarm {
    private final SimCluster cluster;
    private final SimChance chance;

    DiskHarm(SimCluster cluster, SimChance chance) {
        this.cluster = cluster;
        this.chance = chance;
    }

    void stall(Runnable happened) {
        List<SimBroker> stalled =
                chance.random().nextInt(4) == 0
                        ? cluster.brokers()
                        : List.of(chance.oneOf(cluster.brokers()));
        Duration length = chance.aWhile();
        Duration headStart = chance.some(Duration.ofMinutes(1));
        stalled.forEach(broker -> broker.stall().begin(length, headStart));
        happened.run();
    }

    void fill(Runnable happened) {
        SimBroker broker = chance.oneOf(cluster.brokers());
        cluster.world().note("the disk of " + broker + " is full");
        broker.fillDisk();
        happened.run();
        chance.undo(broker::makeRoom);
    }
}
