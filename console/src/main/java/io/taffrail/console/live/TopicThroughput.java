// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import io.taffrail.client.admin.TopicStatistics;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Computes the records and bytes per second of each topic from successive samples of its counters,
 * and keeps the history of their sum for the web console's charts. Thread-safe.
 */
public final class TopicThroughput {
    private static final Duration SPACING = Duration.ofMillis(1_500);

    /** Pause after which a difference would be an average over too long a time. */
    private static final long LONGEST_MS = Duration.ofMinutes(1).toMillis();

    /** Figures per second. */
    public record Rates(double records, double bytesIn, double bytesOut) {
        static final Rates NONE = new Rates(0, 0, 0);

        Rates plus(Rates other) {
            return new Rates(
                    records + other.records, bytesIn + other.bytesIn, bytesOut + other.bytesOut);
        }
    }

    private final ConsoleTimeSeries records = new ConsoleTimeSeries(SPACING);
    private final ConsoleTimeSeries bytesIn = new ConsoleTimeSeries(SPACING);
    private final ConsoleTimeSeries bytesOut = new ConsoleTimeSeries(SPACING);
    private Map<String, TopicStatistics> counters = Map.of();
    private Map<String, Rates> rates = Map.of();
    private Optional<Rates> total = Optional.empty();
    private long countedMs;

    synchronized void add(long timeMs, List<TopicStatistics> topics) {
        long passedMs = timeMs - countedMs;
        if (passedMs >= 0 && passedMs < SPACING.toMillis()) {
            return;
        }
        boolean comparable = passedMs > 0 && passedMs <= LONGEST_MS;
        Map<String, TopicStatistics> newCounters = new HashMap<>();
        Map<String, Rates> newRates = new HashMap<>();
        Rates sum = Rates.NONE;
        for (TopicStatistics now : topics) {
            String name = now.topic().topic();
            newCounters.put(name, now);
            TopicStatistics before = counters.get(name);
            if (comparable && before != null && now.reportedPartitionCount() > 0) {
                // A new leader begins to count at 0, so the last rates stay for one sample.
                Rates found =
                        now.continues(before)
                                ? between(before, now, passedMs)
                                : rates.getOrDefault(name, Rates.NONE);
                newRates.put(name, found);
                sum = now.topic().internal() ? sum : sum.plus(found);
            }
        }
        counters = newCounters;
        rates = newRates;
        countedMs = timeMs;
        total = comparable ? Optional.of(sum) : Optional.empty();
        if (comparable) {
            records.add(timeMs, Math.round(sum.records()));
            bytesIn.add(timeMs, Math.round(sum.bytesIn()));
            bytesOut.add(timeMs, Math.round(sum.bytesOut()));
        }
    }

    private static Rates between(TopicStatistics before, TopicStatistics now, long passedMs) {
        return new Rates(
                Math.max(0, now.appendedRecords() - before.appendedRecords()) * 1e3 / passedMs,
                Math.max(0, now.receivedBytes() - before.receivedBytes()) * 1e3 / passedMs,
                Math.max(0, now.servedBytes() - before.servedBytes()) * 1e3 / passedMs);
    }

    /** Returns the rates of a topic, or empty until it was measured twice. */
    public synchronized Optional<Rates> of(String topic) {
        return Optional.ofNullable(rates.get(topic));
    }

    /** Returns the sum of all topics but the internal ones. */
    public synchronized Optional<Rates> total() {
        return total;
    }

    public synchronized String recordsChart() {
        return ConsoleTimeSeries.json(records);
    }

    public synchronized String bytesChart() {
        return ConsoleTimeSeries.json(bytesIn, bytesOut);
    }
}
