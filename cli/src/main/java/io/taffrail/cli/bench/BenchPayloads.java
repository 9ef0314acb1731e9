// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import java.util.SplittableRandom;

/**
 * Supplies the record values of a benchmark: random letters that are the same in each run. A few
 * are created once and reused in turn, so that they cost no time during the measurement.
 */
final class BenchPayloads {
    private static final int COUNT = 512;

    private final byte[][] values = new byte[COUNT][];

    BenchPayloads(int bytes) {
        SplittableRandom random = new SplittableRandom(1);
        for (int i = 0; i < COUNT; i++) {
            values[i] = new byte[bytes];
            for (int at = 0; at < bytes; at++) {
                values[i][at] = (byte) ('A' + random.nextInt(26));
            }
        }
    }

    /** Returns a shared array, which the caller must not change. */
    byte[] value(long number) {
        return values[(int) (number % COUNT)];
    }
}
