// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ProgramOutputTest {
    private static final String PYTHON_TIMEOUT = unittest("ERROR", "TimeoutError: 3 records");
    private static final String GO_TIMEOUT = go("not within 10 s: the next event");
    private static final String NODE_TIMEOUT =
            node("testTimeoutFailure", "'test timed out after 50ms'");

    private static String unittest(String kind, String exception) {
        return """
        %s
        %s: test_a (test_b.C.test_a)
        %s
        Traceback (most recent call last):
          File "test_b.py", line 4, in test_a
            self.client.flush(10)
        %s

        """
                .formatted("=".repeat(70), kind, "-".repeat(70), exception);
    }

    private static String go(String message) {
        return "--- FAIL: TestA (10.00s)\n    a_test.go:88: %s\nFAIL\n".formatted(message);
    }

    private static String node(String type, String error) {
        return """
        not ok 1 - a worker ends
          ---
          duration_ms: 51.2
          failureType: '%s'
          error: %s
          code: 'ERR_TEST_FAILURE'
          ...
        """
                .formatted(type, error);
    }

    static List<String> ofEnvironment() {
        return List.of(
                "api.listen 127.0.0.1:12001 is taken by another process: stop that",
                "nginx: [emerg] bind() to 127.0.0.1:12001 failed (98: Address already in use)",
                "npm error code ECONNRESET",
                "[ERROR] Failed to execute goal on project a: Could not transfer artifact b",
                "..E.\n" + PYTHON_TIMEOUT,
                PYTHON_TIMEOUT + unittest("ERROR", "_queue.Empty"),
                unittest("ERROR", "OSError: [Errno 98] Address already in use"),
                "FAILED test_a.py::test_b - TimeoutError: not ready",
                GO_TIMEOUT,
                go("flush: context deadline exceeded"),
                "panic: test timed out after 10m0s",
                NODE_TIMEOUT,
                node("testCodeFailure", "|-\n    not within 60 s: () =>\n    done")
                        + node("subtestsFailed", "'1 subtest failed'"));
    }

    static List<String> findings() {
        return List.of(
                unittest("FAIL", "AssertionError: 1 != 2"),
                unittest("ERROR", "KeyError: 'TimeoutError'"),
                "..F.\n",
                "FAILED test_a.py::test_b - assert 1 == 2",
                go("got 1, want 2"),
                go("got nil, want: context deadline exceeded"),
                "WARNING: DATA RACE",
                "panic: runtime error: index out of range",
                node("testCodeFailure", "'x is not a function'"),
                "java.lang.AssertionError: record 7 is lost");
    }

    @ParameterizedTest
    @MethodSource("ofEnvironment")
    void portsDownloadsAndDeadlinesAreFailuresOfTheEnvironment(String output) {
        assertThat(EnvironmentFailure.ofFailedProgram("exit code 1", output))
                .isInstanceOf(EnvironmentFailure.class)
                .hasMessageContaining(output);
    }

    @ParameterizedTest
    @MethodSource("findings")
    void aFindingIsFinalBesideAnyFailureOfTheEnvironment(String finding) {
        assertThat(EnvironmentFailure.ofSlowProgram("it does not end", finding))
                .isExactlyInstanceOf(AssertionError.class);
        assertThat(ofEnvironment())
                .noneMatch(other -> ProgramOutput.blamesEnvironment(other + "\n" + finding))
                .noneMatch(other -> ProgramOutput.blamesEnvironment(finding + "\n" + other));
    }

    @Test
    void anUnexplainedEndIsFinalButASlowStartIsNot() {
        assertThat(EnvironmentFailure.ofStart("the node", false, "opening logs"))
                .isExactlyInstanceOf(AssertionError.class);
        assertThat(EnvironmentFailure.ofStart("the node", true, "opening logs"))
                .isInstanceOf(EnvironmentFailure.class);
    }
}
