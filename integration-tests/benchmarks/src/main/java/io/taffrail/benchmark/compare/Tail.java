// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import com.google.common.collect.Iterators;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;

/**
 * Workloads with a steady producer, and a reader at the end of the log. Times count from when a
 * record was due, so that a producer that is held up hides nothing.
 */
final class Tail {
    private static final int WARM_UP_RECORDS = 10_000;
    private static final int WARM_UP_PASSES = 3;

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
            bench.warmUp(() -> oneSecond(writer, WARM_UP_RECORDS));
            return Rounds.steady(Figure.END_TO_END_P50, () -> oneSecond(writer, recordsPerSecond));
        } finally {
            bench.client().deleteTopic(topic);
        }
    }

    /** Measures beside a {@link CatchUpReader}, which has warmed up. */
    Map<Figure, Double> besideCatchingUp(int recordsPerSecond) throws Exception {
        Throughput.Stored stored = new Throughput(bench, Load.BULK).store(1);
        Process other =
                Jvm.start(
                        CatchUpReader.class,
                        List.of(
                                bench.product(),
                                bench.bootstrap(),
                                stored.topic(),
                                stored.records() * Load.BULK.recordBytes()));
        try {
            Iterator<String> rates = other.inputReader().lines().iterator();
            Iterators.advance(rates, WARM_UP_PASSES);
            Map<Figure, Double> figures = measure(recordsPerSecond);
            figures.put(Figure.MB_PER_S, Double.parseDouble(rates.next()));
            return figures;
        } finally {
            other.destroyForcibly().onExit().join();
            bench.client().deleteTopic(stored.topic());
        }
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
