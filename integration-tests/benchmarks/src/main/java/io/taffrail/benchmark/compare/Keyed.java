// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import com.sun.management.OperatingSystemMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Workloads as applications have them: keys scatter the records over many partitions, and a group
 * reads them while they are written. A record counts when it has been read.
 */
final class Keyed {
    /** Long enough for the buffers to fill, because the end of a round empties them. */
    private static final Duration ROUND = Duration.ofSeconds(5);

    private static final Duration SUSTAINED = Duration.ofMinutes(1);

    private static final int SETTLING_SECONDS = 10;
    private static final int STEADY_SECONDS = 15;

    /** Records that are sent between two looks at the clock. */
    private static final int BURST = 16;

    private final Bench bench;
    private final Load load;
    private final Latencies acknowledged = new Latencies();
    private final Latencies received = new Latencies();
    private final AtomicLong read = new AtomicLong();
    private Client.Writer writer;
    private long sent;

    Keyed(Bench bench, Load load) {
        this.bench = bench;
        this.load = load;
    }

    Map<Figure, Double> topRate() throws Exception {
        return besideReader(
                () -> {
                    bench.warmUp(() -> atTopRate(ROUND));
                    return Rounds.steady(Figure.MB_PER_S, () -> atTopRate(ROUND));
                });
    }

    /** Measures the top rate after the nodes have written as much as the machine has memory. */
    Map<Figure, Double> sustained() throws Exception {
        long memoryBytes =
                ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class)
                        .getTotalMemorySize();
        return besideReader(
                () -> {
                    while (sent * load.recordBytes() * bench.nodeCount() < memoryBytes) {
                        atTopRate(ROUND);
                    }
                    return atTopRate(SUSTAINED);
                });
    }

    /** Measures at a fixed rate. Times count from when a record was due. */
    Map<Figure, Double> steady(int recordsPerSecond) throws Exception {
        return besideReader(
                () -> {
                    bench.warmUp(() -> atRate(recordsPerSecond, SETTLING_SECONDS));
                    return atRate(recordsPerSecond, STEADY_SECONDS);
                });
    }

    private Map<Figure, Double> besideReader(Callable<Map<Figure, Double>> work) throws Exception {
        String topic = bench.topic(load);
        sent = load.partitions(); // a new writer stores a record in each
        try (Client.Writer opened = bench.writer(topic, load);
                Background threads = new Background()) {
            writer = opened;
            threads.run(() -> readWhile(threads, topic));
            awaitAll();
            return work.call();
        } finally {
            bench.client().deleteTopic(topic);
        }
    }

    private void readWhile(Background threads, String topic) {
        try (Client.Reader reader = bench.client().groupReader(topic, topic)) {
            while (threads.goesOn()) {
                read.addAndGet(reader.poll((value, partition) -> receive(value)));
            }
        }
    }

    private void receive(byte[] value) {
        long dueNanos = value.length == 0 ? 0 : ByteBuffer.wrap(value).getLong();
        if (dueNanos != 0) {
            received.ended(dueNanos);
        }
    }

    private void awaitAll() throws Exception {
        writer.flush();
        Bench.await("all records are read", () -> read.get() >= sent);
    }

    private Map<Figure, Double> atTopRate(Duration time) throws Exception {
        byte[] value = new byte[load.recordBytes()];
        long first = sent;
        Usage before = bench.usage();
        long nowNanos = System.nanoTime();
        long endNanos = nowNanos + time.toNanos();
        while (nowNanos < endNanos) {
            for (int i = 0; i < BURST; i++) {
                writer.send(
                        Load.key((int) sent++),
                        value,
                        i == 0 ? acknowledged.since(nowNanos) : null);
            }
            nowNanos = System.nanoTime();
        }
        awaitAll();
        Map<Figure, Double> figures = bench.usage().minus(before).per(sent - first, load);
        acknowledged.takeAcknowledgements(figures);
        figures.put(Figure.RSS_MB, bench.rssMb());
        return figures;
    }

    private Map<Figure, Double> atRate(int recordsPerSecond, int seconds) throws Exception {
        int records = recordsPerSecond * seconds;
        DiskWrites writesBefore = bench.diskWrites();
        Usage before = bench.usage();
        long startNanos = System.nanoTime();
        for (int i = 0; i < records; i++) {
            long dueNanos = startNanos + TimeUnit.SECONDS.toNanos(i) / recordsPerSecond;
            Background.sleepUntil(dueNanos);
            writer.send(
                    Load.key((int) sent++),
                    ByteBuffer.allocate(load.recordBytes()).putLong(dueNanos).array(),
                    acknowledged.since(dueNanos));
        }
        awaitAll();
        Usage used = bench.usage().minus(before);
        DiskWrites writes = bench.diskWrites().minus(writesBefore);
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        acknowledged.takeAcknowledgements(figures);
        received.takeEndToEnd(figures);
        figures.put(Figure.CORE_PERCENT, 100 * used.brokers() / used.elapsed());
        figures.put(Figure.CLIENT_CPU, used.per(records, load).get(Figure.CLIENT_CPU));
        figures.put(Figure.DISK_WRITES, writes.operations() / used.elapsed() / bench.nodeCount());
        figures.put(
                Figure.DISK_BYTES,
                (double) writes.bytes() / records / load.recordBytes() / bench.nodeCount());
        figures.put(Figure.RSS_MB, bench.rssMb());
        return figures;
    }
}
