// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.compaction;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Arrays;

/**
 * Map from each key to its latest offset, with bounded memory: 24 bytes for each key of any size.
 * It stores the first 16 bytes of the key's SHA-256. Two keys with the same 16 bytes would be
 * confused, but clients cannot construct such keys. Uses open addressing. Not thread-safe.
 */
public final class OffsetMap {
    private static final double MAX_LOAD = 0.75;
    private static final int WORDS = 3; // two for the hash, one for offset + 1; 0 means free

    private final long[] slots;
    private final int capacity;
    private final int maxKeys;
    private final MessageDigest digest;
    private int keys;

    /** Returns the memory that a map for {@code keys} keys needs. */
    public static long bytesFor(long keys) {
        return (long) Math.ceil((keys + 1) / MAX_LOAD) * WORDS * Long.BYTES;
    }

    /** Creates a map that uses up to {@code bytes} of memory. */
    public OffsetMap(int bytes) {
        this.capacity = Math.max(8, bytes / (WORDS * Long.BYTES));
        this.maxKeys = (int) (capacity * MAX_LOAD);
        this.slots = new long[capacity * WORDS];
        try {
            this.digest = MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java platform has SHA-256", e);
        }
    }

    /**
     * Stores {@code offset} as the latest one of {@code key}. It must be higher than all offsets
     * before. Returns false if there is no room for a new key.
     */
    public boolean put(ByteBuffer key, long offset) {
        int slot = find(key);
        if (slots[slot + 2] == 0) {
            if (keys == maxKeys) {
                return false;
            }
            keys++;
            slots[slot] = firstHash;
            slots[slot + 1] = secondHash;
        }
        slots[slot + 2] = offset + 1;
        return true;
    }

    /** Returns the latest offset of {@code key}, or -1 if the key is unknown. */
    public long latestOffset(ByteBuffer key) {
        return slots[find(key) + 2] - 1;
    }

    /** Forgets all keys. */
    public void clear() {
        Arrays.fill(slots, 0);
        keys = 0;
    }

    public int size() {
        return keys;
    }

    private long firstHash;
    private long secondHash;

    private int find(ByteBuffer key) {
        digest.update(key);
        ByteBuffer hash = ByteBuffer.wrap(digest.digest());
        firstHash = hash.getLong();
        secondHash = hash.getLong();
        int index = (int) Long.remainderUnsigned(firstHash, capacity);
        while (true) {
            int slot = index * WORDS;
            if (slots[slot + 2] == 0
                    || (slots[slot] == firstHash && slots[slot + 1] == secondHash)) {
                return slot;
            }
            index = index + 1 == capacity ? 0 : index + 1;
        }
    }
}
