// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.reports;

import io.taffrail.testsupport.reports.TestCase.Result;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * All reports of one run of Maven.
 *
 * @param seconds time of each class
 * @param problems reports that are missing or unreadable
 */
record Reports(List<TestCase> tests, Map<String, Double> seconds, List<String> problems) {
    List<TestCase> with(Result result) {
        return tests.stream().filter(test -> test.result() == result).toList();
    }

    List<String> failedClasses() {
        return with(Result.FAILED).stream().map(TestCase::className).distinct().sorted().toList();
    }

    /**
     * Returns these reports with those of a repetition in place of the failed classes. A test does
     * not pass by being left out or skipped the second time.
     */
    Reports after(Reports repetition) {
        List<String> allProblems = new ArrayList<>(repetition.problems);
        Set<String> skipped =
                repetition.with(Result.SKIPPED).stream()
                        .map(TestCase::name)
                        .collect(Collectors.toSet());
        for (TestCase test : with(Result.FAILED)) {
            if (skipped.contains(test.name())) {
                allProblems.add("the repetition has skipped " + test.name());
            }
        }
        List<String> repeated = failedClasses();
        for (String name : repeated) {
            // A failure after the last test of a class is reported like one more test.
            long expected = Math.max(1, countRun(name) - 1);
            if (!repetition.failedClasses().contains(name)
                    && repetition.countRun(name) < expected) {
                allProblems.add("the repetition has not run all tests of " + name);
            }
        }
        List<TestCase> all =
                Stream.concat(
                                tests.stream().filter(test -> !repeated.contains(test.className())),
                                repetition.tests.stream())
                        .toList();
        return new Reports(all, repetition.seconds, allProblems);
    }

    private long countRun(String className) {
        return tests.stream()
                .filter(test -> test.className().equals(className))
                .filter(test -> test.result() != Result.SKIPPED)
                .count();
    }
}
