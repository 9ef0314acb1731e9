// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.broker.replication.SlowIo;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;

/**
 * Stalls of one broker's disk. The only thread of a simulation cannot hang in an fsync. So rounds
 * of fsync are held back, and this class reports the delay as the logs would.
 */
public final class DiskStall {
    private static final Duration LOOK = Duration.ofSeconds(1);
    private static final Duration SLOW = Duration.ofSeconds(5);

    private final SimBroker broker;
    private final List<Runnable> held = new ArrayList<>();
    private int stalls;

    DiskStall(SimBroker broker) {
        this.broker = broker;
    }

    /** Returns an executor that passes on no round during a stall. */
    Executor delaying(Executor flushers) {
        return round -> {
            if (stalls > 0) {
                held.add(() -> flushers.execute(round));
            } else {
                flushers.execute(round);
            }
        };
    }

    /**
     * Stalls the disk.
     *
     * @param headStart added to the reported delay, so that short runs reach the long timeouts
     */
    public void begin(Duration length, Duration headStart) {
        SimWorld world = broker.world();
        world.note("the disk of " + broker + " stalls for " + length);
        stalls++;
        for (Duration at = LOOK; at.compareTo(length) < 0; at = at.plus(LOOK)) {
            Duration delay = at.plus(headStart);
            world.scheduler().after(at, () -> report(delay));
        }
        world.scheduler().after(length, this::end);
    }

    private void report(Duration delay) {
        if (delay.compareTo(SLOW) >= 0 && broker.isUp() && !broker.isPaused()) {
            SlowIo.report(broker.broker().orElseThrow().replicas(), delay);
        }
    }

    private void end() {
        if (--stalls == 0) {
            held.forEach(Runnable::run);
            held.clear();
        }
    }
}
