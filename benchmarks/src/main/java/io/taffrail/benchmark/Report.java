// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark;

import com.google.errorprone.annotations.FormatMethod;
import java.io.PrintWriter;
import java.util.List;

/** Output of a benchmark. Each row is printed as soon as it is known. For one thread. */
public record Report(PrintWriter out) {
    public static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    @FormatMethod
    public void note(String format, Object... arguments) {
        print("# " + String.format(format, arguments));
    }

    /** Prints the median and the range of some measurements. */
    public void row(String title, List<Double> values) {
        print(text(title, new Samples(values)));
    }

    /** Prints a figure that must not exceed {@code required}. */
    public void atMost(String title, Samples samples, double required, double goal) {
        judge(title, samples, required, goal, 1);
    }

    /** Prints a figure that must reach {@code required}. */
    public void atLeast(String title, Samples samples, double required, double goal) {
        judge(title, samples, required, goal, -1);
    }

    private void judge(String title, Samples samples, double required, double goal, int sign) {
        double median = sign * samples.median();
        String verdict = median <= sign * required ? "meets the requirement" : "MISSES";
        print(
                "%-92s %s (required %s, goal %s)"
                        .formatted(
                                text(title, samples),
                                median <= sign * goal ? "meets the goal" : verdict,
                                required,
                                goal));
    }

    private static String text(String title, Samples samples) {
        return "%-60s %8.2f (%.2f to %.2f)"
                .formatted(title, samples.median(), samples.least(), samples.most());
    }

    private void print(String line) {
        out.println(line);
        out.flush();
    }
}
