// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import static io.taffrail.benchmark.tier.TieredCluster.require;

import io.taffrail.api.v1.PartitionTier;
import io.taffrail.benchmark.Report;
import io.taffrail.benchmark.Samples;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.ClusterNode;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.tier.NumberedRecords;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/** Measurement of what uploads, and a store that is down, cost a producer. For one thread. */
final class ProducePart {
    private static final int PARTITIONS = 3;
    private static final Duration LEAD_IN = Duration.ofSeconds(1);

    private enum Kind {
        PLAIN,
        UPLOADING,
        STORE_DOWN
    }

    /**
     * Result of one window.
     *
     * @param pendingMb data that is not uploaded at its end, including the active segments
     * @param lagSeconds time for which the oldest closed segment has waited then
     */
    private record Window(
            double p99Ms, double uploadedMbPerSecond, double pendingMb, double lagSeconds) {}

    private final Site site;
    private final Scale scale;
    private final TieredCluster cluster;
    private int topics;

    private ProducePart(Site site, TieredCluster cluster) {
        this.site = site;
        this.scale = site.scale();
        this.cluster = cluster;
    }

    static void run(Site site, int nodes) throws Exception {
        try (SinkServer sink = SlowStore.atLowestPriority(SinkServer::start);
                TieredCluster cluster = site.start(ClusterOptions.combined(nodes), sink)) {
            new ProducePart(site, cluster).measure();
        }
    }

    private void measure() throws Exception {
        long start = System.nanoTime();
        while (System.nanoTime() - start < scale.warmUp().toNanos()) {
            // Small batches and uploads take other paths through the code than the top rate.
            window(Kind.UPLOADING, topRate() / 2, scale.window().dividedBy(2));
        }
        List<Double> tops = new ArrayList<>();
        for (int round = 0; round < scale.rounds(); round++) {
            tops.add(topRate());
        }
        site.report()
                .row(
                        "produce: top rate without tiering, MB/s",
                        tops.stream().map(top -> top * NumberedRecords.BYTES / 1e6).toList());
        double rate = new Samples(tops).median() / 2;

        Map<Kind, List<Window>> windows = new EnumMap<>(Kind.class);
        List<Kind> order = new ArrayList<>(List.of(Kind.values()));
        for (int round = 0; round < scale.rounds(); round++) {
            for (Kind kind : order) {
                Window window = window(kind, rate, scale.window());
                site.report().note("%s: %s", kind, window);
                windows.computeIfAbsent(kind, any -> new ArrayList<>()).add(window);
            }
            Collections.rotate(order, 1);
        }
        print(windows.get(Kind.PLAIN), windows.get(Kind.UPLOADING), windows.get(Kind.STORE_DOWN));
    }

    private void print(List<Window> plain, List<Window> uploading, List<Window> down) {
        Report report = site.report();
        report.row("produce: p99 at half of it without tiering, ms", of(plain, Window::p99Ms));
        report.row("produce: p99 while uploading, ms", of(uploading, Window::p99Ms));
        report.row("produce: p99 with the store down, ms", of(down, Window::p99Ms));
        report.row("produce: uploaded, MB/s", of(uploading, Window::uploadedMbPerSecond));
        report.row(
                "produce: final backlog with active segments, MB",
                of(uploading, Window::pendingMb));
        report.row("produce: final upload lag, s", of(uploading, Window::lagSeconds));
        report.atMost(
                "produce: p99 while uploading / without tiering",
                ratio(uploading, plain),
                1.5,
                1.1);
        report.atMost(
                "produce: p99 with the store down / without tiering", ratio(down, plain), 1.5, 1.1);
    }

    private static List<Double> of(List<Window> windows, ToDoubleFunction<Window> figure) {
        return windows.stream().map(figure::applyAsDouble).toList();
    }

    private static Samples ratio(List<Window> tiered, List<Window> plain) {
        return new Samples(of(tiered, Window::p99Ms))
                .ratioTo(new Samples(of(plain, Window::p99Ms)));
    }

    /** Returns the records per second that a topic without tiering takes. */
    private double topRate() throws Exception {
        String topic = "produce-" + topics++;
        cluster.create(site.plainTopic(topic).withPartitionCount(PARTITIONS));
        try (PacedWriter writer = newWriter(topic)) {
            double rate = writer.sendAtTopRate(scale.window().dividedBy(3));
            checkAndDelete(topic, writer);
            return rate;
        }
    }

    private Window window(Kind kind, double rate, Duration time) throws Exception {
        String topic = "produce-" + topics++;
        NewTopic wanted = kind == Kind.PLAIN ? site.plainTopic(topic) : site.tieredTopic(topic);
        cluster.create(wanted.withPartitionCount(PARTITIONS));
        cluster.relay().down(kind == Kind.STORE_DOWN);
        try (PacedWriter writer = newWriter(topic)) {
            writer.stagger(scale.segmentBytes());
            flushDisks();
            writer.sendSteadily(rate, LEAD_IN);
            double failedBefore = failedRequests();
            long committedBefore = sum(tiers(topic), PartitionTier::getRemoteBytes);
            long sentBefore = cluster.relay().uploadedBytes();
            long start = System.nanoTime();
            double p99Ms = writer.sendSteadily(rate, time);
            double sentMb = (cluster.relay().uploadedBytes() - sentBefore) / 1e6;
            double seconds = Report.secondsSince(start);
            List<PartitionTier> after = tiers(topic);

            if (kind == Kind.UPLOADING && time.equals(scale.window())) {
                require(
                        sum(after, PartitionTier::getRemoteBytes) > committedBefore
                                && sentMb >= scale.segmentBytes() / 1e6,
                        "no whole segment was uploaded in the window, only " + sentMb + " MB");
            } else if (kind == Kind.STORE_DOWN) {
                require(
                        failedRequests() > failedBefore && lagSeconds(after) > 0,
                        "no upload waited for the store while it was down");
            }
            checkAndDelete(topic, writer);
            cluster.relay().down(false);

            return new Window(
                    p99Ms,
                    sentMb / seconds,
                    sum(after, PartitionTier::getPendingBytes) / 1e6,
                    lagSeconds(after));
        }
    }

    /** Waits for the disk's work on earlier windows, such as the deletion of their topics. */
    static void flushDisks() throws IOException, InterruptedException {
        require(new ProcessBuilder("sync").start().waitFor() == 0, "sync has failed");
    }

    private PacedWriter newWriter(String topic) {
        return new PacedWriter(cluster.client().newProducer(), topic, PARTITIONS);
    }

    private List<PartitionTier> tiers(String topic) {
        return cluster.tiers().describe(topic).getPartitionsList().stream()
                .map(each -> each.getTier())
                .toList();
    }

    private static long sum(List<PartitionTier> tiers, ToLongFunction<PartitionTier> figure) {
        return tiers.stream().mapToLong(figure).sum();
    }

    private static double lagSeconds(List<PartitionTier> tiers) {
        return tiers.stream()
                .map(PartitionTier::getUploadLag)
                .mapToDouble(lag -> lag.getSeconds() + lag.getNanos() / 1e9)
                .max()
                .orElseThrow();
    }

    private double failedRequests() throws IOException {
        double sum = 0;
        for (ClusterNode node : cluster.processes().nodes()) {
            sum += node.process().metric("taffrail_tier_failed_requests_total");
        }
        return sum;
    }

    private void checkAndDelete(String topic, PacedWriter writer) {
        NumberedRecords.checkAll(cluster.client(), writer.ends());
        TaffrailClient.await(cluster.client().admin().deleteTopic(topic));
    }
}
