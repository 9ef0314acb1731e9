// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.batch;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * MurmurHash2 with 32 bits (Austin Appleby). Uses the seed of Kafka's Java client, so that a key
 * gets the same partition in both systems.
 */
public final class Murmur2 {
    private static final int SEED = 0x9747B28C;
    private static final int MULTIPLIER = 0x5BD1E995;
    private static final VarHandle INT =
            MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private Murmur2() {}

    /** Returns the hash of the bytes between position and limit, which stay unchanged. */
    public static int hash(ByteBuffer key) {
        byte[] bytes = new byte[key.remaining()];
        key.get(key.position(), bytes);
        return hash(bytes);
    }

    public static int hash(byte[] key) {
        int hash = SEED ^ key.length;
        int at = 0;
        int end = key.length;
        for (; end - at >= Integer.BYTES; at += Integer.BYTES) {
            int word = (int) INT.get(key, at) * MULTIPLIER;
            hash = (hash * MULTIPLIER) ^ ((word ^ (word >>> 24)) * MULTIPLIER);
        }
        if (at < end) {
            for (int n = end - at - 1; n >= 0; n--) {
                hash ^= (key[at + n] & 0xFF) << (8 * n);
            }
            hash *= MULTIPLIER;
        }
        hash = (hash ^ (hash >>> 13)) * MULTIPLIER;
        return hash ^ (hash >>> 15);
    }
}
