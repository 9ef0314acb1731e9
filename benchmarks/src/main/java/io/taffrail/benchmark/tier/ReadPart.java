// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import static io.taffrail.benchmark.tier.TieredCluster.require;

import io.taffrail.benchmark.Report;
import io.taffrail.benchmark.Samples;
import io.taffrail.client.Consumer;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.tier.NumberedRecords;
import io.taffrail.cluster.tier.NumberedRecords.Reading;
import io.taffrail.cluster.tier.TierClient;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.testsupport.Seaweed;
import io.taffrail.tier.store.ObjectStore;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Measurement of one reader of old records, beside plain GETs of the same objects. */
final class ReadPart {
    private static final int SEGMENTS = 4;
    private static final int WARM_UP_READS = 4;
    private static final int PARALLEL_GETS = 8;
    private static final int RANGE_BYTES = 1 << 20;

    /** Partition whose records below {@code end} are only in the store. */
    private record History(PartitionRef partition, String tierId, long end) {}

    private record Replay(double firstRecordMs, double mbPerSecond, double downloadedBytes) {}

    private final Site site;
    private final TieredCluster cluster;

    private ReadPart(Site site, TieredCluster cluster) {
        this.site = site;
        this.cluster = cluster;
    }

    static void run(Site site) throws Exception {
        try (TieredCluster cluster = site.start(ClusterOptions.combined(1))) {
            new ReadPart(site, cluster).measure();
        }
    }

    private void measure() throws Exception {
        History warmUp = fill("warm-up");
        List<History> histories = new ArrayList<>();
        for (int round = 0; round < site.scale().rounds(); round++) {
            histories.add(fill("read-" + round)); // read only once, so that the cache is cold
        }
        site.report().note("the node's first replay: %s", replay(warmUp));
        for (int read = 1; read < WARM_UP_READS; read++) {
            replay(warmUp);
        }
        getAll(warmUp);

        List<Double> plain = new ArrayList<>();
        List<Replay> replays = new ArrayList<>();
        for (History history : histories) {
            boolean plainFirst = replays.size() % 2 == 0;
            if (plainFirst) {
                plain.add(getAll(history));
            }
            Replay replay = replay(history);
            require(replay.downloadedBytes >= 1, "the records did not come from the store");
            replays.add(replay);
            if (!plainFirst) {
                plain.add(getAll(history));
            }
        }
        print(plain, replays);
    }

    private void print(List<Double> plain, List<Replay> replays) {
        Report report = site.report();
        List<Double> rates = replays.stream().map(Replay::mbPerSecond).toList();
        report.row("read: eight parallel GETs of 1 MiB, MB/s", plain);
        report.row("read: one reader, MB/s", rates);
        report.row(
                "read: bytes downloaded for each byte read",
                replays.stream().map(Replay::downloadedBytes).toList());
        report.atLeast(
                "read: reader / GETs", new Samples(rates).ratioTo(new Samples(plain)), 0.5, 0.9);
        report.atMost(
                "read: first record, ms",
                new Samples(replays.stream().map(Replay::firstRecordMs).toList()),
                500,
                200);
    }

    private History fill(String topic) throws InterruptedException {
        String tierId = cluster.create(site.remoteTopic(topic).withPartitionCount(1));
        PartitionRef partition = PartitionRef.of(topic, 0);
        cluster.fillStore(partition, SEGMENTS, site.scale().segmentBytes());
        return new History(
                partition, tierId, cluster.tiers().awaitRemote(partition, 1).getLocalStartOffset());
    }

    private Replay replay(History history) {
        long downloadedBefore = cluster.relay().downloadedBytes();
        long start = System.nanoTime();
        try (Consumer consumer = cluster.client().newConsumer()) {
            consumer.assign(history.partition, StartFrom.earliest(), history.end);
            Reading reading = new Reading(consumer::poll);
            reading.readTo(Map.of(history.partition, 1L));
            double firstRecordMs = Report.secondsSince(start) * 1e3;
            reading.readTo(Map.of(history.partition, history.end));
            double bytes = (double) history.end * NumberedRecords.BYTES;
            return new Replay(
                    firstRecordMs,
                    bytes / 1e6 / Report.secondsSince(start),
                    (cluster.relay().downloadedBytes() - downloadedBefore) / bytes);
        }
    }

    /** Downloads the data objects in ranges, through the node's relay. Returns MB/s. */
    private double getAll(History history) throws Exception {
        ExecutorService threads = Executors.newFixedThreadPool(PARALLEL_GETS);
        try (ObjectStore bucket =
                Seaweed.storeSettings(cluster.relay().endpoint(), cluster.prefix())
                        .open(new NioFileSystem(), Seaweed.READER)) {
            List<Callable<Integer>> gets = new ArrayList<>();
            for (ObjectStore.Listed object :
                    TierClient.listAll(bucket, history.tierId + "/data/")) {
                for (long next = 0; next < object.bytes(); next += RANGE_BYTES) {
                    long position = next;
                    int bytes = (int) Math.min(RANGE_BYTES, object.bytes() - position);
                    gets.add(() -> bucket.get(object.key(), position, bytes).remaining());
                }
            }
            long start = System.nanoTime();
            long total = 0;
            for (Future<Integer> get : threads.invokeAll(gets)) {
                total += get.get();
            }
            return total / 1e6 / Report.secondsSince(start);
        } finally {
            threads.shutdownNow();
        }
    }
}
