// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;

/**
 * Process that reads a topic from its start at a fixed rate, once in each round. So it loads both
 * products alike, and shares no thread with the reader at the tail.
 */
public final class CatchUpReader {
    private static final int MB_PER_S = 100;
    private static final Duration PASS =
            Duration.ofMillis(Throughput.STORED_BYTES / 1_000 / MB_PER_S);

    private CatchUpReader() {}

    /** Returns a trial whose rounds are those of {@code tail} beside such a process. */
    static Trial beside(Bench bench, Trial tail) throws Exception {
        String topic = new Throughput(bench, Load.BULK).store(Throughput.STORED_BYTES);
        Process other =
                Jvm.start(CatchUpReader.class, List.of(bench.product(), bench.bootstrap(), topic));
        return Trial.of(
                length -> {
                    other.outputWriter().newLine();
                    other.outputWriter().flush();
                    Map<Figure, Double> figures = new EnumMap<>(tail.round(PASS));
                    figures.remove(Figure.MEGABYTES); // most costs are those of the other reader
                    figures.put(
                            Figure.CATCH_UP_MB_PER_S,
                            Double.valueOf(other.inputReader().readLine()));
                    return figures;
                },
                () -> {
                    other.destroyForcibly().onExit().join();
                    tail.close();
                });
    }

    /**
     * Reads once for each line of input, and prints the MB/s. The arguments are product, brokers
     * and topic.
     */
    public static void main(String[] args) throws IOException {
        Jvm.prepare();
        try (Client client = Product.valueOf(args[0]).connect(args[1])) {
            while (System.in.read() >= 0) {
                System.out.println(readOnce(client, args[2]));
            }
        }
    }

    private static double readOnce(Client client, String topic) {
        long startNanos = System.nanoTime();
        long[] bytes = {0};
        try (Client.Reader reader = client.reader(topic)) {
            while (bytes[0] < Throughput.STORED_BYTES) {
                reader.poll((value, partition) -> bytes[0] += value.length);
                Background.sleepUntil(startNanos + bytes[0] * 1_000 / MB_PER_S);
            }
            return bytes[0] * 1e3 / (System.nanoTime() - startNanos);
        }
    }
}
