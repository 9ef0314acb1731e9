// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Decides when to warn that a budget, which is a limit that all clients share, is nearly used up:
 * from 80 %, and at most every ten minutes. docs/reference/limits.md lists these budgets.
 * Thread-safe.
 */
public final class BudgetWarning {
    /** Use from which a process warns. The alert TaffrailBudgetNearlySpent has the same. */
    public static final double WARN_AT = 0.8;

    /**
     * Use from which health has a problem. It is below 1, because the rest may be too small to use.
     */
    public static final double SPENT_AT = 0.98;

    private static final long PAUSE_NANOS = Duration.ofMinutes(10).toNanos();

    private final String budget;
    private final String remedy;
    private OptionalLong warnedNanos = OptionalLong.empty();

    public BudgetWarning(String budget, String remedy) {
        this.budget = budget;
        this.remedy = remedy;
    }

    /** Returns the line for the log. */
    public static String text(String budget, double use, String remedy) {
        return "%d %% of the budget %s is used, and refusals begin at 100 %%: %s"
                .formatted(Math.round(100 * use), budget, remedy);
    }

    /**
     * Returns the line for the log, if one is due.
     *
     * @param use used part of the budget. Refusals begin at 1
     */
    public synchronized Optional<String> take(double use, long nowNanos) {
        if (use < WARN_AT
                || (warnedNanos.isPresent() && nowNanos - warnedNanos.getAsLong() < PAUSE_NANOS)) {
            return Optional.empty();
        }
        warnedNanos = OptionalLong.of(nowNanos);
        return Optional.of(text(budget, use, remedy));
    }
}
