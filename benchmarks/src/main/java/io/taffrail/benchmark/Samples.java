// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark;

import java.util.List;
import java.util.stream.IntStream;

/**
 * Results of measuring one thing several times, in the order of measurement. The range from the
 * least to the most shows how reliable the median is.
 */
public record Samples(List<Double> values) {
    public Samples {
        if (values.isEmpty()) {
            throw new IllegalArgumentException("nothing was measured");
        }
        values = List.copyOf(values);
    }

    public double median() {
        List<Double> sorted = values.stream().sorted().toList();
        int middle = sorted.size() / 2;
        return sorted.size() % 2 == 1
                ? sorted.get(middle)
                : (sorted.get(middle - 1) + sorted.get(middle)) / 2;
    }

    public double least() {
        return values.stream().min(Double::compare).orElseThrow();
    }

    public double most() {
        return values.stream().max(Double::compare).orElseThrow();
    }

    /**
     * Divides each value by the value of {@code others} from the same round. A disturbance that
     * slowed both down cancels out.
     */
    public Samples ratioTo(Samples others) {
        if (others.values.size() != values.size()) {
            throw new IllegalArgumentException(
                    values.size() + " measured beside " + others.values.size());
        }
        return new Samples(
                IntStream.range(0, values.size())
                        .mapToObj(i -> values.get(i) / others.values.get(i))
                        .toList());
    }
}
