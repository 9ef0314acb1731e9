// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import io.taffrail.benchmark.Samples;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Figures of all runs. */
final class Results {
    private record Key(Product product, Workload workload, Figure figure) {}

    /** One figure of both products, with a value for each pair of runs. */
    record Row(Workload workload, Figure figure, Samples taffrail, Samples peer) {
        Samples ratio() {
            return taffrail.ratioTo(peer);
        }
    }

    private final Map<Key, List<Double>> values = new HashMap<>();

    void add(Product product, Workload workload, Figure figure, double value) {
        values.computeIfAbsent(new Key(product, workload, figure), key -> new ArrayList<>())
                .add(value);
    }

    /** Returns all figures. Both products must have had the same number of runs. */
    List<Row> rows(Product own, Product peer) {
        List<Row> rows = new ArrayList<>();
        for (Workload workload : Workload.values()) {
            for (Figure figure : Figure.values()) {
                List<Double> taffrail = values.get(new Key(own, workload, figure));
                List<Double> other = values.get(new Key(peer, workload.runBy(peer), figure));
                if (taffrail != null) {
                    rows.add(new Row(workload, figure, new Samples(taffrail), new Samples(other)));
                }
            }
        }
        return rows;
    }
}
