// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Workloads that write or read as fast as they can. */
final class Throughput {
    private static final Duration ROUND = Duration.ofSeconds(1);

    /** Limit of a round. Its topic is deleted afterwards, so that the page cache holds all data. */
    private static final long ROUND_BYTES = 800_000_000;

    private static final int STORED_BYTES = 400_000_000;

    /** One of so many records is timed. */
    private static final int SAMPLE = 16;

    private final Bench bench;
    private final Load load;
    private final byte[][] values;
    private final Latencies latencies = new Latencies();

    private record Round(long records, Usage usage) {}

    Throughput(Bench bench, Load load) {
        this.bench = bench;
        this.load = load;
        this.values = load.values();
    }

    /** Produces for a time, without a warm-up. */
    Map<Figure, Double> produceFor(Duration time) throws Exception {
        long endNanos = System.nanoTime() + time.toNanos();
        Round all = toNewTopic();
        while (System.nanoTime() < endNanos) {
            Round next = toNewTopic();
            all = new Round(all.records + next.records, all.usage.plus(next.usage));
        }
        return figures(all);
    }

    Map<Figure, Double> produce() throws Exception {
        if (load.partitions() == 1) {
            return Rounds.steady(Figure.MB_PER_S, () -> figures(toNewTopic()));
        }
        try (Client.Writer writer = bench.writer(bench.topic(load), load)) { // takes seconds
            return Rounds.steady(Figure.MB_PER_S, () -> figures(write(writer, ROUND_BYTES, ROUND)));
        }
    }

    /**
     * Like {@link #produce}, for a load whose one sending thread competes with the JIT compilers.
     */
    Map<Figure, Double> produceWarm() throws Exception {
        bench.warmUp(() -> figures(toNewTopic()));
        return produce();
    }

    private Map<Figure, Double> figures(Round round) throws IOException {
        Map<Figure, Double> figures = round.usage.per(round.records, load);
        latencies.takeAcknowledgements(figures);
        figures.put(Figure.RSS_MB, bench.rssMb());
        return figures;
    }

    private Round toNewTopic() throws Exception {
        String topic = bench.topic(load);
        try (Client.Writer writer = bench.writer(topic, load)) {
            return write(writer, ROUND_BYTES, ROUND);
        } finally {
            bench.client().deleteTopic(topic);
        }
    }

    private Round write(Client.Writer writer, long maxBytes, Duration atMost) {
        Usage before = bench.usage();
        long nowNanos = System.nanoTime();
        long endNanos = nowNanos + atMost.toNanos();
        int records = 0;
        while (nowNanos < endNanos && records < maxBytes / load.recordBytes()) {
            for (int i = 0; i < SAMPLE; i++, records++) {
                writer.send(
                        records % load.partitions(),
                        values[records % values.length],
                        i == 0 ? latencies.since(nowNanos) : null);
            }
            nowNanos = System.nanoTime();
        }
        writer.flush();
        return new Round(records, bench.usage().minus(before));
    }

    /** Topic with records to read. */
    record Stored(String topic, long records) {}

    /** Creates a topic of which so many readers together read 400 MB. */
    Stored store(int readers) throws Exception {
        String topic = bench.topic(load);
        try (Client.Writer writer = bench.writer(topic, load)) {
            return new Stored(
                    topic, write(writer, STORED_BYTES / readers, Duration.ofMinutes(1)).records);
        }
    }

    Map<Figure, Double> consume(int readers) throws Exception {
        Stored stored = store(readers);
        try {
            bench.warmUp(() -> consume(stored, readers));
            return Rounds.steady(Figure.MB_PER_S, () -> consume(stored, readers));
        } finally {
            bench.client().deleteTopic(stored.topic);
        }
    }

    private Map<Figure, Double> consume(Stored stored, int count) {
        List<Client.Reader> readers = new ArrayList<>();
        Usage before = bench.usage();
        try (Background threads = new Background()) {
            for (int i = 0; i < count; i++) {
                Client.Reader reader = bench.client().reader(stored.topic);
                readers.add(reader);
                threads.run(() -> readAll(reader, stored));
            }
        }
        Usage used = bench.usage().minus(before);
        readers.forEach(Client.Reader::close);
        return used.per(count * stored.records, load);
    }

    private void readAll(Client.Reader reader, Stored stored) {
        long[] bytes = {0};
        while (bytes[0] < stored.records * load.recordBytes()) {
            reader.poll((value, partition) -> bytes[0] += value.length);
        }
    }
}
