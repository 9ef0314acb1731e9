// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.reports;

import io.taffrail.testsupport.reports.TestCase.Result;
import java.util.List;

/** What a run of Maven means. The decision is a pure function. */
enum Verdict {
    PASSED,
    /** Nothing has failed, but no test has passed either. */
    EMPTY,
    /** The build is complete, and all failed tests are failures of the environment. */
    REPEAT_CLASSES,
    /** Maven could not download something, and no test has found anything. */
    REPEAT_ALL,
    FAILED;

    private static final String FAILED_GOAL = "[ERROR] Failed to execute goal";
    private static final String FAILED_DOWNLOAD = "Could not transfer artifact";

    /**
     * Judges a run. With {@code -Dmaven.test.failure.ignore}, Maven goes on after failed tests, and
     * its exit code tells only of other errors, such as a crashed test JVM or a compile error.
     *
     * @param log Maven's output, the only place that tells of its own downloads
     */
    static Verdict of(int exitCode, List<String> log, Reports reports) {
        List<TestCase> failed = reports.with(Result.FAILED);
        if (!reports.problems().isEmpty()
                || !failed.stream().allMatch(TestCase::isFailureOfEnvironment)) {
            return FAILED;
        }
        if (exitCode != 0) {
            return exitCode == 1 && onlyDownloadsFailed(log) ? REPEAT_ALL : FAILED;
        }
        if (!failed.isEmpty()) {
            return REPEAT_CLASSES;
        }
        return reports.with(Result.PASSED).isEmpty() ? EMPTY : PASSED;
    }

    /** A plugin or a BOM that is missing ends the build before any goal has started. */
    private static boolean onlyDownloadsFailed(List<String> log) {
        List<String> errors = log.stream().filter(line -> line.startsWith("[ERROR]")).toList();
        return errors.stream().anyMatch(line -> line.contains(FAILED_DOWNLOAD))
                && errors.stream()
                        .filter(line -> line.startsWith(FAILED_GOAL))
                        .allMatch(line -> line.contains(FAILED_DOWNLOAD));
    }
}
