// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import io.taffrail.client.admin.GroupLag;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalDouble;

/**
 * Keeps the recent history of each consumer group's lag, for the console's charts and to show how
 * fast the lag grows. Only the 2,000 groups with the largest lag have a history. Thread-safe.
 */
public final class LagTrends {
    /** Maximum number of groups with a history. Those with the largest lag have one. */
    private static final int GROUPS = 2_000;

    private static final Duration SPACING = Duration.ofSeconds(5);
    private static final Duration TREND = Duration.ofSeconds(30);

    private Map<String, ConsoleTimeSeries> byGroup = Map.of();

    synchronized void add(long timeMs, List<GroupLag> groups) {
        Map<String, ConsoleTimeSeries> kept = new HashMap<>();
        groups.stream()
                .sorted(Comparator.comparingLong(GroupLag::lagRecords).reversed())
                .limit(GROUPS)
                .forEach(lag -> {
                    ConsoleTimeSeries series = of(lag.group().groupId());
                    if (lag.unknownPartitionCount() == 0) { // or the lag would seem to fall
                        series.add(timeMs, lag.lagRecords());
                    }
                    kept.put(lag.group().groupId(), series);
                });
        byGroup = kept;
    }

    private ConsoleTimeSeries of(String groupId) {
        return Objects.requireNonNullElseGet(
                byGroup.get(groupId), () -> new ConsoleTimeSeries(SPACING));
    }

    /** Returns the records per second by which the lag has grown lately. */
    public synchronized OptionalDouble growth(String groupId) {
        return of(groupId).slope(TREND);
    }

    public synchronized String chart(String groupId) {
        return ConsoleTimeSeries.json(of(groupId));
    }
}
