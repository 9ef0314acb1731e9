// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.reports;

import java.util.List;

/**
 * Result of one test.
 *
 * @param className top-level class, as {@code -Dtest} takes it
 * @param name class and method, for people
 * @param traces why it has failed or was skipped
 */
record TestCase(String className, String name, Result result, List<Trace> traces) {
    enum Result {
        PASSED,
        FAILED,
        SKIPPED
    }

    /** Simulations run on virtual time, so even their timeouts are findings. */
    boolean isFailureOfEnvironment() {
        return result == Result.FAILED
                && !className.startsWith("io.taffrail.simulation.")
                && traces.stream().allMatch(Trace::isOfEnvironment);
    }
}
