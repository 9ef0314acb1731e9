// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.queues;

import io.taffrail.simulation.SimChance;
import io.taffrail.simulation.SimCluster;
import java.time.Duration;

/** Faults of the queue's workers. Each method runs {@code happened} once it has taken place. */
public final class WorkerHarm {
    /** Longer than a lease, so that some paused workers lose theirs. */
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(26);

    private final SimCluster cluster;
    private final SimChance chance;

    public WorkerHarm(SimCluster cluster, SimChance chance) {
        this.cluster = cluster;
        this.chance = chance;
    }

    private SimWorker victim(String fate) {
        SimWorker worker = chance.oneOf(SimQueue.of(cluster).workers());
        cluster.world().note(worker + " " + fate);
        return worker;
    }

    private SimWorker replaced(String fate) {
        SimWorker worker = victim(fate);
        SimQueue.of(cluster).workers().remove(worker);
        SimQueue.of(cluster).startWorker();
        return worker;
    }

    public void kill(Runnable happened) {
        replaced("is killed, and another one starts").kill();
        happened.run();
    }

    public void stop(Runnable happened) {
        replaced("stops, and another one starts").stop();
        happened.run();
    }

    public void stall(Runnable happened) {
        victim("stalls").stall(chance.aWhile());
        happened.run();
    }

    public void pause(Runnable happened) {
        victim("is paused").pause(chance.some(LONGEST_PAUSE));
        happened.run();
    }

    public void breakStream(Runnable happened) {
        chance.oneOf(SimQueue.of(cluster).workers()).reconnect();
        happened.run();
    }
}
