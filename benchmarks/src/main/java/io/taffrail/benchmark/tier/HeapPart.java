// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import io.taffrail.benchmark.Report;
import io.taffrail.client.Consumer;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.StartFrom;
import io.taffrail.client.TaffrailClient;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.tier.NumberedRecords;
import io.taffrail.cluster.tier.NumberedRecords.Reading;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Measurement of many readers at different old offsets, on a node with a small heap. */
final class HeapPart {
    private static final PartitionRef PARTITION = PartitionRef.of("heap", 0);
    private static final int READERS = 100;
    private static final int SEGMENTS = 8;

    private final TieredCluster cluster;
    private final List<Double> rates = new ArrayList<>();
    private final List<Double> longestWaits = new ArrayList<>();
    private final List<Double> downloads = new ArrayList<>();

    private HeapPart(TieredCluster cluster) {
        this.cluster = cluster;
    }

    static void run(Site site) throws Exception {
        try {
            run(site, "256m");
        } catch (ExecutionException e) {
            site.report().note("heap: MISSES with -Xmx256m: %s", e.getCause());
            run(site, "512m");
            throw e; // keeps the node's log
        }
    }

    private static void run(Site site, String heap) throws Exception {
        try (TieredCluster cluster =
                site.start(ClusterOptions.combined(1), site.newPrefix(), heap)) {
            cluster.create(site.remoteTopic(PARTITION.topic()).withPartitionCount(1));
            cluster.fillStore(PARTITION, SEGMENTS, site.scale().segmentBytes());
            long share = cluster.tiers().awaitRemote(PARTITION, 1).getLocalStartOffset() / READERS;
            HeapPart part = new HeapPart(cluster);
            for (int round = 0; round < site.scale().rounds(); round++) {
                part.readAtOnce(share);
            }
            TieredCluster.require(
                    cluster.processes().node(0).process().get("/readyz").statusCode() == 200,
                    "the node is not ready after the reads");
            Report report = site.report();
            report.note(
                    "heap: with -Xmx%s, %d readers got %d correct records each",
                    heap, READERS, share);
            report.row("heap: all readers together, MB/s", part.rates);
            report.row("heap: longest wait of a reader for a record, s", part.longestWaits);
            report.row("heap: bytes downloaded for each byte read", part.downloads);
        }
    }

    /** Lets each reader read its own range of {@code share} records, on its own connection. */
    private void readAtOnce(long share) throws ExecutionException, InterruptedException {
        List<Callable<Duration>> readers = new ArrayList<>();
        for (int number = 0; number < READERS; number++) {
            long first = number * share;
            readers.add(() -> read(first, first + share));
        }
        ExecutorService threads = Executors.newFixedThreadPool(READERS);
        try {
            long downloadedBefore = cluster.relay().downloadedBytes();
            long start = System.nanoTime();
            long longestMs = 0;
            for (Future<Duration> reader : threads.invokeAll(readers)) {
                longestMs = Math.max(longestMs, reader.get().toMillis());
            }
            double bytes = (double) READERS * share * NumberedRecords.BYTES;
            rates.add(bytes / 1e6 / Report.secondsSince(start));
            longestWaits.add(longestMs / 1e3);
            downloads.add((cluster.relay().downloadedBytes() - downloadedBefore) / bytes);
        } finally {
            threads.shutdownNow();
        }
    }

    private Duration read(long start, long end) {
        try (TaffrailClient client = TaffrailClient.connect(cluster.processes().bootstrap());
                Consumer consumer = client.newConsumer()) {
            consumer.assign(PARTITION, StartFrom.offset(start), end);
            Reading reading = new Reading(consumer::poll).from(PARTITION, start);
            reading.readTo(Map.of(PARTITION, end));
            return reading.longestWait();
        }
    }
}
