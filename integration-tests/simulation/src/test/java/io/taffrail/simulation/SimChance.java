// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import java.time.Duration;
import java.util.List;
import java.util.Random;

/** Random choices, which follow from the seed. */
public final class SimChance {
    private static final Duration LONGEST_HARM = Duration.ofSeconds(6);

    private final SimWorld world;

    public SimChance(SimWorld world) {
        this.world = world;
    }

    public Random random() {
        return world.random();
    }

    public <T> T oneOf(List<T> choices) {
        return choices.get(random().nextInt(choices.size()));
    }

    public Duration some(Duration atMost) {
        return Duration.ofMillis(1 + random().nextInt((int) atMost.toMillis()));
    }

    /** Returns how long a fault lasts. */
    public Duration aWhile() {
        return some(LONGEST_HARM);
    }

    /** Ends a fault after a random time. */
    public void undo(Runnable action) {
        world.scheduler().after(aWhile(), action);
    }
}
