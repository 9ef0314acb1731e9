// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Pure functions that tell from a program's output why it has failed. They know the reports of
 * unittest, pytest, {@code go test} and {@code node --test}. What they do not know never counts as
 * a failure of the environment.
 */
final class ProgramOutput {
    /** The last alternative is the line of progress that unittest prints, such as "..F.". */
    private static final Pattern FINDING =
            Pattern.compile(
                    "(?m)AssertionError|ERR_ASSERTION|DATA RACE|\\[(build|setup) failed]|^FAIL: "
                            + "|^panic: (?!test timed out)|^fatal error: |^[.sE]*F[.sEF]*$");

    private static final Pattern PORT_OR_DOWNLOAD =
            Pattern.compile(
                    "(?m)[Aa]ddress already in use|is taken by another process|EADDRINUSE"
                            + "|Could not transfer artifact"
                            + "|^npm (ERR!|error) code (ECONNRESET|ETIMEDOUT|EAI_AGAIN|E50[234])"
                            + "|^(go: |\\t).*\"https?://.*(dial tcp|i/o timeout|connection reset)"
                            + "|^(go: |\\t).*reading https?://.*: 50[234] "
                            + "|^pip\\._vendor\\.urllib3\\.exceptions\\.");

    /** A Go test that says "want" has compared two errors. */
    private static final Pattern DEADLINE =
            Pattern.compile(
                    "^(not within |test timed out |([\\w.]+\\.)?(TimeoutError|TimeoutExpired)\\b"
                            + "|_?queue\\.Empty$|(?!.*want)(.*: )?context deadline exceeded$)");

    private static final Pattern UNITTEST_ERROR = Pattern.compile("(?m)^={70}\\nERROR: ");
    private static final Pattern PYTHON_EXCEPTION =
            Pattern.compile("(?m)^ *(?:\\+ Exception Group )?Traceback .*\\n(?: .*\\n)*+(.*)");
    private static final Pattern PYTEST_FAILURE =
            Pattern.compile("(?m)^(?:FAILED|ERROR) \\S+\\.py\\S*(?: - )?(.*)");
    private static final Pattern GO_FAILURE =
            Pattern.compile("(?m)^(?: +\\S+\\.go:\\d+|panic): (.*)");
    private static final Pattern NODE_FAILURE = Pattern.compile("(?m)^ *not ok \\d+");
    private static final Pattern NODE_ERROR =
            Pattern.compile("(?m)^ +error: (?:\\|-\\s+|['\"`])(.*)");
    private static final Pattern NODE_CONSEQUENCE =
            Pattern.compile("failureType: '(subtestsFailed|cancelledByParent)'");

    private ProgramOutput() {}

    /** Returns whether the output has a failure that the environment does not explain. */
    static boolean hasFinding(String output) {
        return FINDING.matcher(output).find()
                || !reasons(output).stream().allMatch(ProgramOutput::isOfEnvironment);
    }

    /** Returns whether the output has a failure of the environment, and no other. */
    static boolean blamesEnvironment(String output) {
        return !hasFinding(output)
                && (!reasons(output).isEmpty() || PORT_OR_DOWNLOAD.matcher(output).find());
    }

    private static boolean isOfEnvironment(String reason) {
        return DEADLINE.matcher(reason).find() || PORT_OR_DOWNLOAD.matcher(reason).find();
    }

    /** Returns the first line of the reason of each failed test. */
    private static List<String> reasons(String output) {
        return Stream.of(
                        pythonReasons(output),
                        matches(PYTEST_FAILURE, output),
                        matches(GO_FAILURE, output),
                        nodeReasons(output))
                .flatMap(each -> each)
                .toList();
    }

    /**
     * Takes the last exception of each chain. Before unittest's first error, there are only logs.
     */
    private static Stream<String> pythonReasons(String output) {
        List<String> parts = UNITTEST_ERROR.splitAsStream(output).toList();
        if (parts.size() <= 1) {
            return matches(PYTHON_EXCEPTION, output);
        }
        return parts.stream()
                .skip(1)
                .map(error -> matches(PYTHON_EXCEPTION, error).reduce("", (first, last) -> last));
    }

    private static Stream<String> nodeReasons(String output) {
        return NODE_FAILURE
                .splitAsStream(output)
                .skip(1)
                .filter(failure -> !NODE_CONSEQUENCE.matcher(failure).find())
                .map(failure -> matches(NODE_ERROR, failure).findFirst().orElse(""));
    }

    private static Stream<String> matches(Pattern pattern, String text) {
        return pattern.matcher(text).results().map(each -> each.group(1));
    }
}
