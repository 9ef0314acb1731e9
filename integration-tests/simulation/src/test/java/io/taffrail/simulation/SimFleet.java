// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.broker.transport.peer.ChannelFactory;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.simulation.planted.PlantedBug;
import io.taffrail.simulation.raft.Decisions;
import io.taffrail.simulation.raft.SimRaft;
import io.taffrail.testsupport.SimulatedProcess;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Machines of a cluster that changes its size: one controller, any number of brokers, and a machine
 * for clients. Unlike {@link SimCluster}, it has no topics and no load of its own.
 */
public final class SimFleet {
    private static final int CONTROLLER = 100;
    private static final int CLIENTS = 900;

    private final SimWorld world;
    private final PlantedBug bug;
    private final SimInvariants invariants;
    private final SimController controller;
    private final ChannelFactory channels;
    private final List<SimBroker> brokers = new ArrayList<>();
    private Duration leapt = Duration.ZERO;

    public SimFleet(SimWorld world, PlantedBug bug, Decisions decisions) {
        this.world = world;
        this.bug = bug;
        this.invariants = new SimInvariants(world);
        SimRaft raft =
                new SimRaft(
                        world.scheduler(),
                        world.network(),
                        world.newId().toString(),
                        invariants.observed(decisions));
        this.controller = new SimController(world, raft, CONTROLLER, bug);
        this.channels =
                world.network()
                        .channelsOf(
                                world.network().addHost(CLIENTS, SimNode.address(CLIENTS)),
                                new SimulatedProcess(
                                        world.scheduler(),
                                        "clients",
                                        failure -> world.failed("a client", failure)));
    }

    public SimController controller() {
        return controller;
    }

    /** Returns all brokers that were ever added, by their ids. */
    public List<SimBroker> brokers() {
        return brokers;
    }

    /** Returns the source of connections for clients. */
    public ChannelFactory channels() {
        return channels;
    }

    /** Adds a machine with the next id. The caller starts its broker. */
    public SimBroker addBroker() {
        SimBroker broker =
                new SimBroker(
                        world, brokers.size(), SimCluster.listed(controller), bug, invariants);
        broker.clock().leap(leapt);
        brokers.add(broker);
        return broker;
    }

    /**
     * Lets time pass without events. Brokers need it on their monotonic clocks too, because they
     * distrust a wall clock that jumps alone (P16). The controller gets it only on its wall clock,
     * so that it misses no heartbeats.
     */
    public void leap(Duration by) {
        leapt = leapt.plus(by);
        controller.clock().step(by);
        brokers.forEach(broker -> broker.clock().leap(by));
    }

    public MetadataImage image() {
        return controller.state().orElseThrow().image();
    }

    /** Checks the invariants of replication and of each log. */
    public void checkInvariants() {
        invariants.check(image(), brokers);
        invariants.checkEachLog(image(), brokers);
    }
}
