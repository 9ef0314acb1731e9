// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

/**
 * Failure that a busy machine or its network can cause: a missed deadline, a taken port, or a
 * failed download. {@code .ci/run} repeats such a test once, and reports it.
 *
 * <p>Never throw it for what a test is meant to find, such as acknowledged records that never
 * arrive, a leak, a broken bound on time, or a simulation that makes no progress.
 */
public final class EnvironmentFailure extends AssertionError {
    private static final long serialVersionUID = 1;

    public EnvironmentFailure(String message) {
        super(message);
    }

    public EnvironmentFailure(String message, Throwable cause) {
        super(message, cause);
    }

    /** Fails unless a wait with a deadline, such as {@code Process.waitFor}, has succeeded. */
    public static void requireInTime(boolean isInTime, String what) {
        if (!isInTime) {
            throw new EnvironmentFailure("not in time: " + what);
        }
    }

    /** Returns the result of a poll with a deadline, and fails if it is null. */
    public static <T> T receivedInTime(T polled, String what) {
        requireInTime(polled != null, what);
        return polled;
    }

    /**
     * Returns the failure of a program that has ended with an error. It is a plain {@link
     * AssertionError} unless the program's output blames only the environment.
     */
    public static AssertionError ofFailedProgram(String what, String output) {
        return of(ProgramOutput.blamesEnvironment(output), what, output);
    }

    /**
     * Returns the failure of a program that has missed its deadline. It is a plain {@link
     * AssertionError} if the program has already printed a finding.
     */
    public static AssertionError ofSlowProgram(String what, String output) {
        return of(!ProgramOutput.hasFinding(output), what, output);
    }

    /** Returns the failure of a server that has not become ready, and may still be running. */
    public static AssertionError ofStart(String name, boolean isAlive, String output) {
        return isAlive
                ? ofSlowProgram(name + " is not ready in time", output)
                : ofFailedProgram(name + " has ended", output);
    }

    private static AssertionError of(boolean isEnvironment, String what, String output) {
        String message = what + ":\n" + output;
        return isEnvironment ? new EnvironmentFailure(message) : new AssertionError(message);
    }
}
