// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.taffrail.benchmark.Samples;
import java.io.IOException;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

@Tag("tools")
class CompareTest {
    @ParameterizedTest
    @CsvSource({"1, 7, ABBAABBA", "3, 0, ABBAAB"})
    void sidesTakeTurnsUntilPairsAndTimeAreReached(int pairs, int nanos, String expected)
            throws IOException {
        StringBuilder order = new StringBuilder();

        Turns.take(
                2,
                pairs,
                Duration.ofNanos(nanos),
                order::length,
                side -> {
                    order.append("AB".charAt(side));
                    return Map.of();
                });

        assertThat(order).hasToString(expected);
    }

    @Test
    void roundThatTheRestingSideDisturbedIsRepeatedOnce() throws IOException {
        Iterator<Double> resting = List.of(30.0, 20.0, 1.0, 6.0, 2.0, 21.0).iterator();

        var rounds =
                Turns.take(
                        2,
                        2,
                        Duration.ZERO,
                        () -> 0,
                        side -> Map.of(Figure.RESTING_PERCENT, resting.next()));

        assertThat(rounds)
                .containsExactly(
                        rounds(Figure.RESTING_PERCENT, 20, 21),
                        rounds(Figure.RESTING_PERCENT, 1, 2));
    }

    @Test
    void ratioIsTheMedianOfThePairs() {
        Row row =
                new Row(
                        "name",
                        "title",
                        List.of("A", "B"),
                        List.of(
                                rounds(Figure.MB_PER_S, 100, 600, 300, 450, 30),
                                rounds(Figure.MB_PER_S, 50, 150, 200, 150, 10)));

        assertThat(row.table()).contains("| MB/s | 300 | 150 | 3 | 1.5 to 4 | 5 |");
    }

    private static List<Map<Figure, Double>> rounds(Figure figure, double... values) {
        return DoubleStream.of(values).mapToObj(value -> Map.of(figure, value)).toList();
    }

    @ParameterizedTest
    @CsvSource({"4,,", "5, 1, 5", "8, 2, 7", "20, 6, 15", "100, 42, 59"})
    void intervalHasTheRanksOfTheSignTest(int count, Double low, Double high) {
        Samples ranks =
                new Samples(IntStream.rangeClosed(1, count).asDoubleStream().boxed().toList());

        assertThat(Interval.ofMedian(ranks).orElse(null))
                .isEqualTo(low == null ? null : new Interval(low, high));
    }

    @ParameterizedTest
    @CsvSource({"9, 100, true", "10, 75, false", "10, 74, true", "59, 0, true", "60, 0, false"})
    void roundGetsLongerWhileTheReaderIsBehind(long elapsed, long read, boolean goesOn) {
        assertThat(Flow.goesOn(elapsed, 10, 100, read)).isEqualTo(goesOn);
    }

    @Test
    void ledgerFindsMissingRepeatedAndChangedRecords() {
        Ledger ledger = new Ledger(Load.defaults(2));
        byte[] first = ledger.next(0);
        byte[] second = ledger.next(0);
        byte[] changed = second.clone();
        changed[999]++;

        ledger.receive(first, 0);
        assertThat(ledger.isBalanced()).isFalse();
        assertThatIllegalStateException().isThrownBy(() -> ledger.receive(first, 0));
        assertThatIllegalStateException().isThrownBy(() -> ledger.receive(changed, 0));
        ledger.receive(second, 0);
        assertThat(ledger.isBalanced()).isTrue();
        ledger.next(0);
        ledger.receive(first, 1);
        assertThatIllegalStateException().isThrownBy(ledger::isBalanced);
    }

    @Test
    void chartLeavesOutARateThatWasNotReached() {
        String data = "header\nA,5,5,10,100\nA,50,49,100,1000\nA,100,60,5000,9000\n";

        assertThat(new LatencyChart(data).svg()).contains("points='136,247 730,153'");
    }

    @Test
    void patternsChooseRowsByTheirWholeName() {
        assertThat(Workloads.matching("*")).extracting(Workload::name).doesNotHaveDuplicates();
        assertThat(Workloads.matching("default_100")).hasSize(1);
        assertThat(Workloads.matching("tuned_*"))
                .extracting(Workload::name)
                .containsExactly("tuned_100", "tuned_1000");
    }
}
