// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.tier;

import io.taffrail.benchmark.Report;
import io.taffrail.benchmark.Samples;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.Producer;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.control.BackupAdminCalls;
import io.taffrail.client.control.ClusterRestore;
import io.taffrail.cluster.ClusterOptions;
import io.taffrail.cluster.tier.NumberedRecords;
import io.taffrail.cluster.tier.TierClient;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.testsupport.Seaweed;
import io.taffrail.testsupport.StoreRelay;
import io.taffrail.tier.store.ObjectStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** Measurement of the backup and the restore of 1,000 partitions, on a node with a small heap. */
final class DisasterPart {
    private static final String TOPIC = "many";
    private static final int PARTITIONS = 1_000;
    private static final int DOWNLOADS = 16;
    private static final String HEAP = "256m";

    private final Site site;
    private final String prefix;
    private final Map<PartitionRef, Long> ends = new HashMap<>();

    private DisasterPart(Site site, String prefix) {
        this.site = site;
        this.prefix = prefix;
        long records = NumberedRecords.countOf(site.scale().segmentBytes() / 64);
        IntStream.range(0, PARTITIONS)
                .forEach(number -> ends.put(PartitionRef.of(TOPIC, number), records));
    }

    static void run(Site site) throws Exception {
        DisasterPart part = new DisasterPart(site, site.newPrefix());
        part.backUp();
        List<Double> downloads = new ArrayList<>();
        List<Double> restores = new ArrayList<>();
        for (int round = 0; round < site.scale().rounds(); round++) {
            downloads.add(part.download());
            restores.add(part.restore());
        }
        Report report = site.report();
        report.row("disaster: download to files, s", downloads);
        report.row("disaster: restore, s", restores);
        report.atMost(
                "disaster: restore / download",
                new Samples(restores).ratioTo(new Samples(downloads)),
                4,
                1.5);
        report.note("disaster: all of it with -Xmx%s", HEAP);
    }

    private void backUp() throws Exception {
        try (TieredCluster source = site.start(ClusterOptions.combined(1), prefix, HEAP)) {
            source.create(site.plainTopic(TOPIC).withPartitionCount(PARTITIONS));
            try (Producer producer = source.client().newProducer()) {
                ends.forEach((each, end) -> NumberedRecords.append(producer, each, 0, end));
            }
            long start = System.nanoTime();
            TaffrailClient.await(source.takePoint());
            site.report()
                    .note(
                            "disaster: the first point stored %d MB in %.0f s",
                            source.relay().uploadedBytes() / 1_000_000, Report.secondsSince(start));
            List<Double> requests = new ArrayList<>();
            for (int round = 0; round < site.scale().rounds(); round++) {
                long before = source.relay().requests();
                TaffrailClient.await(source.takePoint());
                requests.add((double) (source.relay().requests() - before));
            }
            site.report()
                    .atMost(
                            "disaster: requests for a point of quiet partitions",
                            new Samples(requests),
                            100,
                            20);
        }
    }

    /** Returns the seconds in which plain GETs bring all objects to the disk. */
    private double download() throws Exception {
        Path folder = Files.createTempDirectory(site.folder(), "download-");
        ExecutorService threads = Executors.newFixedThreadPool(DOWNLOADS);
        try (StoreRelay relay = site.store().newRelay();
                ObjectStore store =
                        Seaweed.storeSettings(relay.endpoint(), prefix)
                                .open(new NioFileSystem(), Seaweed.WRITER)) {
            long start = System.nanoTime();
            List<Callable<Void>> gets = new ArrayList<>();
            for (ObjectStore.Listed object : TierClient.listAll(store, "backups/")) {
                Path file = folder.resolve("object-" + gets.size());
                gets.add(() -> save(store.get(object.key(), 0, (int) object.bytes()), file));
            }
            for (Future<Void> get : threads.invokeAll(gets)) {
                get.get();
            }
            return Report.secondsSince(start);
        } finally {
            threads.shutdownNow();
            Site.delete(folder);
        }
    }

    private static Void save(ByteBuffer bytes, Path file) throws IOException {
        try (FileChannel channel =
                FileChannel.open(file, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
            while (bytes.hasRemaining()) {
                channel.write(bytes);
            }
        }
        return null;
    }

    /** Returns the seconds until all partitions work. Then reads all records. */
    private double restore() throws Exception {
        try (TieredCluster cluster = site.start(ClusterOptions.combined(1), prefix, HEAP)) {
            BackupAdminCalls calls = cluster.backups();
            ClusterRestore request =
                    new ClusterRestore("", Optional.empty(), "", "", false, false, false);
            long start = System.nanoTime();
            TaffrailClient.await(
                    calls.restore(
                            request, TaffrailClient.await(calls.plan(request)).value().point()));
            double createdSeconds = Report.secondsSince(start);
            TieredCluster.await(
                    "all partitions are filled",
                    () -> TaffrailClient.await(calls.state(false)).restoringPartitions() == 0);
            double seconds = Report.secondsSince(start);
            site.report()
                    .note(
                            "disaster: topics after %.1f s, records after %.1f s",
                            createdSeconds, seconds);
            NumberedRecords.checkAll(cluster.client(), ends);
            return seconds;
        }
    }
}
