// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Workloads of a node with many partitions that hold a few records each. */
final class ManyPartitions {
    private static final int TOPICS = 10;

    /** Time after the last write in which a node takes its checkpoints. */
    private static final int SETTLING_SECONDS = 40;

    /** One interval of checkpoints and of retention. */
    private static final int IDLE_SECONDS = 30;

    private final Bench bench;
    private final Load load;
    private final List<String> topics = new ArrayList<>();

    private interface Step {
        void run() throws Exception;
    }

    ManyPartitions(Bench bench, int partitions) {
        this.bench = bench;
        this.load = Load.defaults(partitions / TOPICS);
    }

    /** Watches the node and an empty one at the same time. The disk writes are those of both. */
    Map<Figure, Double> idle() throws Exception {
        try (Bench empty = bench.twin()) {
            empty.start();
            create();
            TimeUnit.SECONDS.sleep(SETTLING_SECONDS);
            DiskWrites.sync(bench.folder());
            DiskWrites writesBefore = DiskWrites.to(bench.folder());
            Usage before = bench.usage();
            Usage emptyBefore = empty.usage();
            TimeUnit.SECONDS.sleep(IDLE_SECONDS);
            Usage used = bench.usage().minus(before);
            Usage emptyUsed = empty.usage().minus(emptyBefore);
            DiskWrites.sync(bench.folder());
            DiskWrites writes = DiskWrites.to(bench.folder()).minus(writesBefore);
            return Map.of(
                    Figure.DISK_WRITES,
                    writes.operations() / used.elapsed(),
                    Figure.CORE_PERCENT,
                    100 * used.brokers() / used.elapsed(),
                    Figure.CPU_TO_EMPTY,
                    used.brokers() / emptyUsed.brokers(),
                    Figure.RSS_MB,
                    bench.rssMb());
        }
    }

    /**
     * Times creation, a stop and two starts. The stop and the kill follow a write to each
     * partition.
     */
    Map<Figure, Double> restart() throws Exception {
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        figures.put(Figure.CREATE_SECONDS, seconds(this::create));
        figures.put(Figure.STOP_SECONDS, seconds(bench::stop));
        figures.put(Figure.START_SECONDS, seconds(this::start));
        bench.killAll();
        figures.put(Figure.RECOVER_SECONDS, seconds(this::start));
        return figures;
    }

    private void create() throws Exception {
        for (int i = 0; i < TOPICS; i++) {
            String topic = bench.topic(load);
            bench.writer(topic, load).close();
            topics.add(topic);
        }
    }

    /** Writes to each partition, so that a node gains nothing by opening its logs late. */
    private void start() throws Exception {
        bench.launch();
        topics.forEach(topic -> bench.writer(topic, load).close());
    }

    private static double seconds(Step step) throws Exception {
        long startNanos = System.nanoTime();
        step.run();
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
