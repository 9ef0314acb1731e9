// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import io.taffrail.benchmark.Samples;
import io.taffrail.client.TaffrailClient;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.tier.NumberedRecords;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Measurement of what recovery points cost a producer. For one thread. */
final class BackupPart {
    private static final int PARTITIONS = 3;
    private static final double RECORDS_PER_SECOND = 5e6 / NumberedRecords.BYTES;

    private BackupPart() {}

    /** Alternates between windows with one point and without any. */
    static void run(Site site, int nodes) throws Exception {
        Duration window = site.scale().window().multipliedBy(4);
        List<Double> with = new ArrayList<>();
        List<Double> without = new ArrayList<>();
        try (TieredCluster cluster = site.start(ClusterOptions.combined(nodes))) {
            cluster.create(site.plainTopic("steady").withPartitionCount(PARTITIONS));
            try (PacedWriter writer =
                    new PacedWriter(cluster.client().newProducer(), "steady", PARTITIONS)) {
                for (int i = 0; i < 3; i++) {
                    CompletableFuture<?> point = cluster.takePoint(); // slow on cold nodes
                    writer.sendSteadily(RECORDS_PER_SECOND, site.scale().warmUp().dividedBy(3));
                    TaffrailClient.await(point);
                }
                for (int round = 0; round < site.scale().rounds(); round++) {
                    TaffrailClient.await(cluster.takePoint());
                    ProducePart.flushDisks();
                    // The next point copies the records of this window.
                    without.add(writer.sendSteadily(RECORDS_PER_SECOND, window));
                    ProducePart.flushDisks();
                    with.add(windowWithPoint(cluster, writer, window));
                }
            }
        }
        site.report().row("backup: p99 at 5 MB/s without a point, ms", without);
        site.report().row("backup: p99 with a point in " + window.toSeconds() + " s, ms", with);
        site.report()
                .atMost(
                        "backup: p99 with a point / without",
                        new Samples(with).ratioTo(new Samples(without)),
                        1.3,
                        1.05);
    }

    private static double windowWithPoint(
            TieredCluster cluster, PacedWriter writer, Duration window) {
        CompletableFuture<?> point = cluster.takePoint();
        double p99Ms = writer.sendSteadily(RECORDS_PER_SECOND, window);
        TieredCluster.require(point.isDone(), "the point has taken longer than " + window);
        TaffrailClient.await(point);
        return p99Ms;
    }
}
