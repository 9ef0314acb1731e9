// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.DoubleStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("tools")
class CompareTest {
    @ParameterizedTest
    @CsvSource({"1000, 39", "750, 38"})
    void roundsGoOnWhileTheirFigureRises(long roundMs, double result) throws Exception {
        Iterator<Double> rates =
                List.of(10.0, 20.0, 19.0, 20.5, 40.0, 41.0, 38.0, 39.0, 37.0, 99.0).iterator();
        AtomicLong nanos = new AtomicLong();
        Callable<Map<Figure, Double>> round =
                () -> {
                    nanos.addAndGet(roundMs * 1_000_000);
                    return Map.of(Figure.MB_PER_S, rates.next());
                };

        assertThat(Rounds.steady(Figure.MB_PER_S, round, nanos::get))
                .containsEntry(Figure.MB_PER_S, result);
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
        Report report =
                new Report(
                        Product.KAFKA,
                        List.of("a machine"),
                        results.rows(Product.TAFFRAIL, Product.KAFKA));

        assertThat(report.table())
                .contains("| RF 3, produce, fsync | MB/s | 300 | 150 | 2 | 1.5 to 4 |");
        assertThat(new ObjectMapper().readTree(report.json()).at("/figures/0/ratios").toString())
                .isEqualTo("[2.0,4.0,1.5]");
        assertThat(report.chart()).contains("width='440'", "width='220'");
    }
}
