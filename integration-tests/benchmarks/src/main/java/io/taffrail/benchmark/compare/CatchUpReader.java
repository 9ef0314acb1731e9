// SPDX-License-Identifier: Apache-2.0
package io.taffrail.benchmark.compare;

/**
 * Process that reads a topic from its start, again and again, at a fixed rate. So it loads both
 * products alike, and shares no thread with the reader at the tail.
 */
public final class CatchUpReader {
    static final int MB_PER_S = 100;

    private CatchUpReader() {}

    /**
     * Reads until it is killed, and prints the MB/s of each pass. The arguments are product,
     * brokers, topic and its bytes.
     */
    public static void main(String[] args) {
        Jvm.prepare();
        Client client = Product.valueOf(args[0]).connect(args[1]);
        long topicBytes = Long.parseLong(args[3]);
        while (true) {
            long startNanos = System.nanoTime();
            long[] bytes = {0};
            try (Client.Reader reader = client.reader(args[2])) {
                while (bytes[0] < topicBytes) {
                    reader.poll((value, partition) -> bytes[0] += value.length);
                    Background.sleepUntil(startNanos + bytes[0] * 1_000 / MB_PER_S);
                }
            }
            System.out.println(topicBytes * 1e3 / (System.nanoTime() - startNanos));
        }
    }
}
