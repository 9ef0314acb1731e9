// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.model.HostPort;
import io.taffrail.simulation.network.SimHost;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedProcess;
import java.util.Optional;

/**
 * Machine of the cluster with the process on it. It can be started, killed, paused and switched
 * off.
 */
public abstract class SimNode {
    private static final int FIRST_PORT = 10_000;

    private final SimWorld world;
    private final SimHost host;
    private final SimWorld.MachineClock clock;
    private Optional<SimulatedProcess> process = Optional.empty();
    private int lives;

    SimNode(SimWorld world, int id) {
        this.world = world;
        this.host = world.network().addHost(id, address(id));
        this.clock = world.new MachineClock();
    }

    public static HostPort address(int id) {
        return new HostPort("127.0.0.1", FIRST_PORT + id);
    }

    public final int id() {
        return host.id();
    }

    public final SimHost host() {
        return host;
    }

    public final SimWorld.MachineClock clock() {
        return clock;
    }

    final SimWorld world() {
        return world;
    }

    /** Returns the number of processes so far, including the present one. */
    public final int lives() {
        return lives;
    }

    /** Returns whether its process exists, paused or not. */
    public final boolean isUp() {
        return process.filter(each -> !each.hasEnded()).isPresent();
    }

    public final boolean isPaused() {
        return process.filter(each -> !each.hasEnded() && each.isPaused()).isPresent();
    }

    /** Starts a process if none exists. */
    public final void start() {
        if (isUp()) {
            return;
        }
        String name = this + "#" + ++lives;
        SimulatedProcess started =
                new SimulatedProcess(
                        world.scheduler(), name, failure -> world.failed(name, failure));
        process = Optional.of(started);
        host.powerOn();
        world.note(name + " starts");
        run(started);
    }

    /** Kills the process as SIGKILL does. The machine keeps running. */
    public final void kill() {
        if (isUp()) {
            world.note(this + " is killed");
            process.orElseThrow().end();
            ended();
            world.network().ended(process.orElseThrow());
        }
    }

    /** Cuts the power of the machine. */
    public final void cutPower(PowerCut kind) {
        world.note(this + " loses its power: " + kind);
        process.ifPresent(SimulatedProcess::end);
        host.powerOff();
        lostPower(kind);
    }

    public final void pause() {
        if (isUp() && !isPaused()) {
            world.note(this + " is paused");
            process.orElseThrow().pause();
        }
    }

    public final void resume() {
        if (isPaused()) {
            world.note(this + " goes on");
            process.orElseThrow().resume();
        }
    }

    /** Builds all parts of a new process. */
    abstract void run(SimulatedProcess started);

    /** Called when the process has ended. */
    abstract void ended();

    /** Called when the machine has lost its power. */
    abstract void lostPower(PowerCut kind);
}
