// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.model.Clock;
import io.taffrail.simulation.network.SimNetwork;
import io.taffrail.testsupport.SimulatedScheduler;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Time, randomness, network and trace that all parts of a simulation share. */
public final class SimWorld {
    private static final long START_MS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

    private final SimulatedScheduler scheduler;
    private final SimNetwork network;
    private final Random ids;
    private final List<String> trace = new ArrayList<>();
    private final List<Throwable> failures = new ArrayList<>();

    public SimWorld(long seed) {
        scheduler = new SimulatedScheduler(seed);
        network = new SimNetwork(scheduler);
        ids = new Random(~seed);
    }

    public SimulatedScheduler scheduler() {
        return scheduler;
    }

    public SimNetwork network() {
        return network;
    }

    public Random random() {
        return scheduler.random();
    }

    /** Returns an id that is unique in this simulation. */
    public UUID newId() {
        return new UUID(ids.nextLong(), ids.nextLong());
    }

    /** Adds a line to the trace of this run. */
    public void note(String what) {
        // String.formatted would take 2 % of a simulation's time.
        Duration now = Duration.ofNanos(scheduler.nanoTime());
        String micros = Integer.toString(now.toNanosPart() / 1000);
        trace.add(now.toSeconds() + "." + "0".repeat(6 - micros.length()) + micros + " " + what);
    }

    /** Returns the trace so far, a line for each event. */
    public List<String> trace() {
        return trace;
    }

    /** Notes a failure, which makes the run fail. */
    public void failed(String who, Throwable failure) {
        note("FAILED " + who + ": " + failure);
        failures.add(failure);
    }

    public List<Throwable> failures() {
        return failures;
    }

    /** Clocks of one machine. Its wall clock can be set. */
    public final class MachineClock implements Clock {
        private long stepMs;
        private long leapNanos;

        /** Sets the wall clock forward or back. No time passes. */
        public void step(Duration by) {
            stepMs += by.toMillis();
        }

        /** Lets time pass on both clocks at once. Scheduled tasks do not come nearer. */
        void leap(Duration by) {
            step(by);
            leapNanos += by.toNanos();
        }

        @Override
        public long wallMs() {
            return START_MS + stepMs + TimeUnit.NANOSECONDS.toMillis(scheduler.nanoTime());
        }

        @Override
        public long nanoTime() {
            return scheduler.nanoTime() + leapNanos;
        }
    }
}
