// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Workloads with a steady producer, and a reader at the end of the log. Times count from when a
 * record was due, so that a producer that is held up hides nothing.
 */
final class Tail {
    private static final int WARM_UP_RECORDS = 10_000;

    private final Bench bench;
    private final Latencies acknowledged = new Latencies();
    private final Latencies received = new Latencies();
    private final Semaphore arrived = new Semaphore(0);

    Tail(Bench bench) {
        this.bench = bench;
    }

    Map<Figure, Double> measure(int recordsPerSecond) throws Exception {
        String topic = bench.topic(Load.PROMPT);
        try (Client.Writer writer = bench.writer(topic, Load.PROMPT);
                Client.Reader reader = bench.client().reader(topic);
                Background threads = new Background()) {
            threads.run(
                    () -> {
                        while (threads.goesOn()) {
                            reader.poll((value, partition) -> receive(value));
                        }
                    });
            oneSecond(writer, WARM_UP_RECORDS);
            return Rounds.steady(Figure.END_TO_END_P50, () -> oneSecond(writer, recordsPerSecond));
        } finally {
            bench.client().deleteTopic(topic);
        }
    }

    /** Measures while another reader reads another topic from its start, again and again. */
    Map<Figure, Double> besideCatchingUp(int recordsPerSecond) throws Exception {
        Throughput bulk = new Throughput(bench, Load.BULK);
        Throughput.Stored stored = bulk.store(1);
        AtomicLong records = new AtomicLong();
        Usage before = bench.usage();
        Map<Figure, Double> figures;
        try (Background threads = new Background()) {
            threads.run(
                    () -> {
                        while (threads.goesOn()) {
                            try (Client.Reader reader = bench.client().reader(stored.topic())) {
                                bulk.readAll(reader, stored);
                            }
                            records.addAndGet(stored.records());
                        }
                    });
            figures = measure(recordsPerSecond);
        }
        figures.put(
                Figure.MB_PER_S,
                bench.usage().minus(before).per(records.get(), Load.BULK).get(Figure.MB_PER_S));
        bench.client().deleteTopic(stored.topic());
        return figures;
    }

    private void receive(byte[] value) {
        if (value.length > 0) {
            received.ended(ByteBuffer.wrap(value).getLong());
            arrived.release();
        }
    }

    private Map<Figure, Double> oneSecond(Client.Writer writer, int records) throws Exception {
        long startNanos = System.nanoTime();
        for (int i = 0; i < records; i++) {
            long dueNanos = startNanos + TimeUnit.SECONDS.toNanos(i) / records;
            Background.sleepUntil(dueNanos);
            writer.send(
                    0,
                    ByteBuffer.allocate(Load.PROMPT.recordBytes()).putLong(dueNanos).array(),
                    acknowledged.since(dueNanos));
        }
        writer.flush();
        Bench.await("all records are read", () -> arrived.tryAcquire(records));
        Map<Figure, Double> figures = new EnumMap<>(Figure.class);
        acknowledged.takeAcknowledgements(figures);
        received.takeEndToEnd(figures);
        return figures;
    }
}
