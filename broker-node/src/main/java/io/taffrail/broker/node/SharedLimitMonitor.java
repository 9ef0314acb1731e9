// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.model.BudgetWarning;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.DoubleSupplier;

/**
 * Exports the used part of each {@link SharedLimit} as a metric, and warns the operator before one
 * is used up. Thread-safe.
 */
final class SharedLimitMonitor {
    /** Use below which a warning ends. It is lower, so that a use near the threshold warns once. */
    private static final double CALM_AT = 0.7;

    private final MeterRegistry registry;
    private final Map<SharedLimit, DoubleSupplier> uses = new EnumMap<>(SharedLimit.class);
    private final Set<SharedLimit> warned = EnumSet.noneOf(SharedLimit.class);

    SharedLimitMonitor(MeterRegistry registry) {
        this.registry = registry;
    }

    /**
     * Begins to watch a budget.
     *
     * @param use returns the used part, without blocking. Refusals begin at 1
     */
    void add(SharedLimit budget, DoubleSupplier use) {
        add(budget, use, () -> 1);
    }

    /**
     * Begins to watch a budget whose use takes long to compute.
     *
     * @param atMost returns quickly a value that the use does not exceed
     */
    synchronized void add(SharedLimit budget, DoubleSupplier use, DoubleSupplier atMost) {
        uses.put(budget, () -> atMost.getAsDouble() < CALM_AT ? 0 : use.getAsDouble());
        Gauge.builder("taffrail.budget.used.ratio", use::getAsDouble)
                .description("Used part of a limit that all clients share. Refusals begin at 1")
                .tag("budget", budget.label())
                .register(registry);
    }

    /** Returns a warning for each budget that has become nearly spent since the last call. */
    synchronized List<String> takeWarnings() {
        List<String> warnings = new ArrayList<>();
        for (var each : uses.entrySet()) {
            SharedLimit budget = each.getKey();
            double use = each.getValue().getAsDouble();
            if (use < CALM_AT) {
                warned.remove(budget);
            } else if (use >= BudgetWarning.WARN_AT && warned.add(budget)) {
                warnings.add(BudgetWarning.text(budget.label(), use, budget.remedy()));
            }
        }
        return warnings;
    }

    /** Returns the budgets that refuse clients now, with their remedies. */
    synchronized Map<String, String> spent() {
        Map<String, String> spent = new TreeMap<>();
        uses.forEach((budget, use) -> {
            if (use.getAsDouble() >= BudgetWarning.SPENT_AT) {
                spent.put(budget.label(), budget.remedy());
            }
        });
        return spent;
    }

    static List<HealthProblem> problems(int brokerId, Map<String, String> spent) {
        return spent.entrySet().stream()
                .map(each ->
                        HealthKind.BUDGET_SPENT.problem(
                                "broker %d has spent its budget of %s, and refuses more, or soon will"
                                        .formatted(brokerId, each.getKey()),
                                each.getValue()))
                .toList();
    }
}
