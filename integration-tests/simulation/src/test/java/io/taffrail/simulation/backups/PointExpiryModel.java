// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.backups;

import io.taffrail.broker.backups.take.RecoveryPointRetention;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.BackupChange.Kept;
import io.taffrail.model.tier.RecoveryPointRetentionTerms;
import io.taffrail.simulation.SimCluster;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Says which recovery points must exist, by the true time of the simulation (invariant 5 of
 * docs/internals/backup-rules.md).
 */
public final class PointExpiryModel {
    static final Duration INTERVAL = Duration.ofSeconds(1);
    static final RecoveryPointRetention.Thinning THINNING =
            new RecoveryPointRetention.Thinning(Duration.ofSeconds(3), Duration.ofSeconds(2));

    private record Taken(Kept kept, long trueMs) {}

    private final Supplier<MetadataImage> metadata;
    private final LongSupplier trueMs;
    private final Duration retention;
    private final RecoveryPointRetention.Thinning thinning;
    private final Duration slack;
    private final NavigableMap<Long, Taken> taken = new TreeMap<>();
    private final List<Long> present = new ArrayList<>();
    private int thinned;
    private int expired;

    PointExpiryModel(SimCluster cluster, Duration retention) {
        this(
                cluster::image,
                () -> TimeUnit.NANOSECONDS.toMillis(cluster.world().scheduler().nanoTime()),
                retention,
                THINNING,
                INTERVAL);
    }

    /**
     * @param slack time that starting brokers may add to an age, one interval each (B18)
     */
    public PointExpiryModel(
            Supplier<MetadataImage> metadata,
            LongSupplier trueMs,
            Duration retention,
            RecoveryPointRetention.Thinning thinning,
            Duration slack) {
        this.metadata = metadata;
        this.trueMs = trueMs;
        this.retention = retention;
        this.thinning = thinning;
        this.slack = slack;
    }

    int thinned() {
        return thinned;
    }

    public int expired() {
        return expired;
    }

    private long nowMs() {
        return trueMs.getAsLong();
    }

    /** Returns a complaint for each point that has gone too early since the last call. */
    public List<String> look() {
        SortedMap<Long, Kept> points = metadata.get().tiers().backups().points();
        points.forEach((number, kept) -> taken.putIfAbsent(number, new Taken(kept, nowMs())));
        List<String> wrong = new ArrayList<>();
        for (long number : present) {
            if (points.containsKey(number)) {
                continue;
            }
            Map.Entry<Long, Taken> successor = taken.higherEntry(number);
            if (successor != null && hasAge(successor.getValue(), retention)) {
                expired++;
            } else if (successor != null && mayThin(taken.get(number), successor.getValue())) {
                thinned++;
            } else {
                wrong.add(
                        "5: the point %d has gone too early, at %d ms".formatted(number, nowMs()));
            }
        }
        present.clear();
        present.addAll(points.keySet());
        return wrong;
    }

    private boolean hasAge(Taken point, Duration age) {
        return nowMs() - point.trueMs >= age.minus(slack).toMillis();
    }

    private boolean mayThin(Taken point, Taken successor) {
        long periodMs = thinning.period().toMillis();
        return hasAge(successor, thinning.after())
                && point.kept.terms().filter(RecoveryPointRetentionTerms::isRequested).isEmpty()
                && point.kept.point().timeMs() / periodMs
                        == successor.kept.point().timeMs() / periodMs;
    }

    /** Returns the points that should have expired, if the cluster has run for a retention. */
    public List<Long> overdue() {
        return present.stream()
                .skip(1)
                .filter(number -> hasAge(taken.get(number), retention.plus(slack.multipliedBy(4))))
                .toList();
    }
}
