// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import java.nio.ByteBuffer;

/**
 * Creates record values for the latency benchmark. Each begins with the number of the run and the
 * time at which the record was due to be sent, from which {@code TailReader} computes the latency.
 */
final class StampedValues {
    static final int STAMP_BYTES = 2 * Long.BYTES;

    private final long run;
    private final BenchPayloads payloads;

    /** Creates values of {@code bytes} bytes each, at least {@link #STAMP_BYTES}. */
    StampedValues(long run, int bytes) {
        this.run = run;
        this.payloads = new BenchPayloads(bytes);
    }

    /** Returns a new value. {@code dueNanos} is a value of {@link System#nanoTime}. */
    byte[] value(long number, long dueNanos) {
        byte[] value = payloads.value(number).clone();
        ByteBuffer.wrap(value).putLong(run).putLong(dueNanos);
        return value;
    }
}
