// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import io.taffrail.simulation.SimWorld;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/** Collector of the first violation of each kind, and of the situations that a run has reached. */
final class Findings {
    private final SimWorld world;
    private final Map<Violation, String> violations = new EnumMap<>(Violation.class);
    private final Set<Situation> situations = EnumSet.noneOf(Situation.class);

    Findings(SimWorld world) {
        this.world = world;
    }

    void violated(Violation kind, String what) {
        if (violations.putIfAbsent(kind, what) == null) {
            world.note("VIOLATED " + kind + ": " + what);
        }
    }

    void atMost(Violation kind, String what, long actual, long limit) {
        if (actual > limit) {
            violated(kind, "%s: %d, but at most %d are allowed".formatted(what, actual, limit));
        }
    }

    void reached(Situation situation) {
        situations.add(situation);
    }

    void reachedIf(boolean condition, Situation situation) {
        if (condition) {
            reached(situation);
        }
    }

    Map<Violation, String> violations() {
        return violations;
    }

    Set<Situation> situations() {
        return situations;
    }
}
