// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.files;

import io.taffrail.model.Clock;
import java.time.Duration;

/**
 * Measures how long the current I/O operation has been running, so that another thread can notice a
 * slow disk. One thread calls {@link #begin} and {@link #end}; any thread may call {@link
 * #outstanding}.
 */
public final class IoTimer {
    private final Clock clock;
    private volatile long beganNanos;
    private volatile boolean running;

    public IoTimer(Clock clock) {
        this.clock = clock;
    }

    public void begin() {
        beganNanos = clock.nanoTime();
        running = true;
    }

    public void end() {
        running = false;
    }

    public boolean isRunning() {
        return running;
    }

    public Duration outstanding() {
        long began = beganNanos;
        return running ? Duration.ofNanos(Math.max(0, clock.nanoTime() - began)) : Duration.ZERO;
    }
}
