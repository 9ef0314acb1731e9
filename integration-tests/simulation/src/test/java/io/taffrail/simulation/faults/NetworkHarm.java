// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.faults;

import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimNode;
import io.taffrail.simulation.network.SimNetwork;
import java.time.Duration;

/** Faults of the network. Each method runs {@code happened} once its fault has taken place. */
final class NetworkHarm {
    private static final Duration LONGEST_JITTER = Duration.ofMillis(150);

    private final SimCluster cluster;
    private final SimNetwork network;
    private final SimChance chance;

    NetworkHarm(SimCluster cluster, SimChance chance) {
        this.cluster = cluster;
        this.network = cluster.world().network();
        this.chance = chance;
    }

    private SimNode node() {
        return chance.oneOf(cluster.nodes());
    }

    void isolate(Runnable happened) {
        SimNode node = node();
        cluster.world().note(node + " is cut off");
        for (SimNode other : cluster.nodes()) {
            network.cut(node.id(), other.id());
            network.cut(other.id(), node.id());
        }
        happened.run();
        chance.undo(() -> {
            for (SimNode other : cluster.nodes()) {
                network.mend(node.id(), other.id());
                network.mend(other.id(), node.id());
            }
        });
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    void cutOneWay(Runnable happened) {
        SimNode from = node();
        SimNode to = node();
        if (from != to) {
            cut(from, to);
            happened.run();
        }
    }

    @SuppressWarnings("ReferenceEquality") // identity is meant
    void cutBothWays(Runnable happened) {
        SimNode one = node();
        SimNode other = node();
        if (one != other) {
            cut(one, other);
            cut(other, one);
            happened.run();
        }
    }

    private void cut(SimNode from, SimNode to) {
        cluster.world().note(from + " does not reach " + to);
        network.cut(from.id(), to.id());
        chance.undo(() -> network.mend(from.id(), to.id()));
    }

    void delay(Runnable happened) {
        network.delay(node().id(), node().id(), chance.aWhile());
        happened.run();
    }

    void jitter(Runnable happened) {
        for (SimNode from : cluster.brokers()) {
            for (SimNode to : cluster.brokers()) {
                network.delay(from.id(), to.id(), chance.some(LONGEST_JITTER));
            }
        }
        happened.run();
    }
}
