// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import org.opentest4j.TestAbortedException;

/**
 * Policy for tests that lack a program, a download or a released commit. They are skipped, but fail
 * with {@code CI=true}, which {@code .ci/run} sets. Thread-safe.
 */
public final class Prerequisites {
    private Prerequisites() {}

    /** Ends the test unless its prerequisite is present. */
    public static void require(boolean present, String obstacle) {
        if (!present) {
            throw missing(obstacle);
        }
    }

    /**
     * Returns the failure for the caller to throw.
     *
     * @throws TestAbortedException outside of CI, which skips the test
     */
    public static EnvironmentFailure missing(String obstacle) {
        return missing(obstacle, "true".equals(System.getenv("CI")));
    }

    static EnvironmentFailure missing(String obstacle, boolean inCi) {
        String message = "a prerequisite is missing: " + obstacle;
        if (!inCi) {
            throw new TestAbortedException(message);
        }
        return new EnvironmentFailure(message);
    }
}
