// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.growth;

import static com.google.common.base.Verify.verify;

import com.google.common.math.Quantiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;

/** CPU time of a node in microseconds, without JIT compilers and garbage collection. */
record Cpu(long pid) {
    private static final Pattern JVM_THREAD =
            Pattern.compile("C[12] Compiler|VM Thread|GC Thread|G1 ");
    private static final int ROUND_MICROS = 60_000;
    private static final long ROUND_NANOS = 600_000_000;

    private record Round(double micros, double seconds, int calls) {
        double perCall(double idleRate) {
            return (micros - idleRate * seconds) / calls;
        }
    }

    /** Returns the cost of a call: the median of three rounds that follow one for warming up. */
    double perCall(int maxCalls, Callable<Boolean> operation) throws Exception {
        double first = idleRate();
        var _ = round(maxCalls, operation, 4 * ROUND_MICROS);
        List<Round> rounds = new ArrayList<>();
        while (rounds.size() < 3) {
            rounds.add(round(maxCalls, operation, ROUND_MICROS));
        }
        // Either sample may fall into a burst, such as the heartbeats that follow a rebalance.
        double idle = Math.min(first, rate(150));
        return Quantiles.median().compute(rounds.stream().map(r -> r.perCall(idle)).toList());
    }

    /** Returns the cost of an operation that cannot be repeated. */
    double once(Callable<Boolean> operation) throws Exception {
        double idle = idleRate();
        return round(1, operation, 0).perCall(idle);
    }

    private Round round(int maxCalls, Callable<Boolean> operation, int micros) throws Exception {
        Map<Path, Long> before = threads();
        long begin = System.nanoTime();
        int calls = 0;
        do {
            // Reading /proc takes longer than a cheap call, so it happens ever less often.
            for (int end = Math.min(maxCalls, calls + 1 + calls / 2); calls < end; calls++) {
                verify(operation.call(), "wrong answer");
            }
        } while (calls < maxCalls
                && since(before) < micros
                && System.nanoTime() - begin < ROUND_NANOS);
        awaitQuiet(); // work that follows the answer counts too
        return new Round(since(before), (System.nanoTime() - begin) / 1e9, calls);
    }

    /** Returns the median of short samples, which a rare background task does not change. */
    double idleRate() throws Exception {
        awaitQuiet();
        return Quantiles.median().compute(rate(70), rate(70), rate(70));
    }

    /** Waits, for five seconds at most, until the node uses less than a fifth of a core. */
    void awaitQuiet() throws Exception {
        int samples = 0;
        while (samples < 250 && rate(20) > 200_000) {
            samples++;
        }
    }

    /** Returns the microseconds that the node uses in a second. */
    double rate(int millis) throws Exception {
        long begin = System.nanoTime();
        Map<Path, Long> before = threads();
        Thread.sleep(millis);
        return since(before) * 1e9 / (System.nanoTime() - begin);
    }

    double sinceStart() throws IOException {
        return since(Map.of());
    }

    private double since(Map<Path, Long> before) throws IOException {
        return threads().entrySet().stream()
                        .mapToLong(now -> now.getValue() - before.getOrDefault(now.getKey(), 0L))
                        .sum()
                / 1e3;
    }

    private Map<Path, Long> threads() throws IOException {
        Map<Path, Long> nanos = new HashMap<>();
        try (var threads = Files.newDirectoryStream(Path.of("/proc/" + pid + "/task"))) {
            for (Path thread : threads) {
                try {
                    if (!JVM_THREAD.matcher(Files.readString(thread.resolve("comm"))).lookingAt()) {
                        String line = Files.readString(thread.resolve("schedstat"));
                        nanos.put(thread, Long.valueOf(line.substring(0, line.indexOf(' '))));
                    }
                } catch (IOException _) {
                    // The thread has ended.
                }
            }
        }
        return nanos;
    }
}
