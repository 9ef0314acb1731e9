// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Checker of the attempts of a queue's jobs. The value of a job is its kind, a dash, and its
 * number.
 */
final class JobChecker {
    /**
     * @param dueMs time of its header, or 0
     */
    record Job(String value, int key, long dueMs) {
        boolean alwaysFails() {
            return value.startsWith("poison")
                    || value.startsWith("reject")
                    || value.startsWith("deadly");
        }
    }

    /**
     * Start of an attempt.
     *
     * @param mayBeUnconfirmed whether its worker was killed soon after it, or has reported outcomes
     *     that came too late
     */
    record Attempt(String value, int number, long timeMs, String worker, boolean mayBeUnconfirmed) {
        boolean succeeds(Job job) {
            return !job.alwaysFails() && !(value.startsWith("flaky") && number == 1);
        }
    }

    private JobChecker() {}

    /** Returns the broken promises. */
    static List<String> check(List<Job> jobs, List<Attempt> attempts, Set<String> deadLetters) {
        Map<String, List<Attempt>> byJob = byJob(attempts);
        Map<Integer, Long> keyFreeMs = new HashMap<>();
        List<String> broken = new ArrayList<>();
        for (Job job : jobs) {
            List<Attempt> runs = byJob.getOrDefault(job.value, List.of());
            List<Attempt> successes = runs.stream().filter(run -> run.succeeds(job)).toList();
            BiConsumer<Boolean, String> require =
                    (holds, promise) -> {
                        if (!holds) {
                            broken.add(job + " " + promise + ": " + runs);
                        }
                    };
            require.accept(
                    job.alwaysFails()
                            ? deadLetters.contains(job.value)
                            : !successes.isEmpty() && !deadLetters.contains(job.value),
                    "is neither done nor dead as it should be");
            require.accept(
                    repeated(job, runs).allMatch(Attempt::mayBeUnconfirmed),
                    "ran again after its confirmation");
            require.accept(runs.stream().allMatch(run -> run.timeMs >= job.dueMs), "ran early");
            require.accept(
                    runs.stream()
                            .allMatch(run -> run.timeMs >= keyFreeMs.getOrDefault(job.key, 0L)),
                    "overtook its key");
            if (!runs.isEmpty()) {
                keyFreeMs.put(job.key, runs.get(runs.size() - 1).timeMs);
            }
        }
        return broken;
    }

    /** Counts for each worker the successes after which the job succeeded again. */
    static Map<String, Long> repeatedByWorker(List<Job> jobs, List<Attempt> attempts) {
        Map<String, List<Attempt>> byJob = byJob(attempts);
        return jobs.stream()
                .flatMap(job -> repeated(job, byJob.getOrDefault(job.value, List.of())))
                .collect(Collectors.groupingBy(Attempt::worker, Collectors.counting()));
    }

    private static Stream<Attempt> repeated(Job job, List<Attempt> runs) {
        List<Attempt> successes = runs.stream().filter(run -> run.succeeds(job)).toList();
        return successes.stream().limit(Math.max(0, successes.size() - 1));
    }

    private static Map<String, List<Attempt>> byJob(List<Attempt> attempts) {
        return attempts.stream()
                .sorted(Comparator.comparingInt(Attempt::number).thenComparingLong(Attempt::timeMs))
                .collect(Collectors.groupingBy(Attempt::value));
    }
}
