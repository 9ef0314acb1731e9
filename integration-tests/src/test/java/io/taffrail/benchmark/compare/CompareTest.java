// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Test;

class CompareTest {
    @Test
    void roundsGoOnWhileTheirFigureRises() throws Exception {
        Iterator<Double> rates =
                List.of(10.0, 20.0, 19.0, 20.5, 40.0, 41.0, 38.0, 39.0, 99.0).iterator();
        assertThat(Rounds.steady(Figure.MB_PER_S, () -> Map.of(Figure.MB_PER_S, rates.next())))
                .containsEntry(Figure.MB_PER_S, 39.0);
    }

    @Test
    void fsyncIsComparedWithKafkaWithoutItPairByPair() throws IOException {
        Results results = new Results();
        DoubleStream.of(100, 600, 300)
                .forEach(
                        rate ->
                                results.add(
                                        Product.TAFFRAIL,
                                        Workload.RF3_FSYNC,
                                        Figure.MB_PER_S,
                                        rate));
        DoubleStream.of(50, 150, 200)
                .forEach(rate -> results.add(Product.KAFKA, Workload.RF3, Figure.MB_PER_S, rate));
        Report report = new Report(List.of("a machine"), results.rows());

        assertThat(report.table())
                .contains("| RF 3, produce, fsync | MB/s | 300 | 150 | 2 | 1.5 to 4 |");
        assertThat(new ObjectMapper().readTree(report.json()).at("/figures/0/ratios").toString())
                .isEqualTo("[2.0,4.0,1.5]");
        assertThat(report.chart()).contains("width='440'", "width='220'");
    }
}
