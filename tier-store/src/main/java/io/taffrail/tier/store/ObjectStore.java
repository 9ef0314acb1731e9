// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Store of objects that never change: a directory or a bucket. Thread-safe. Every method blocks,
 * for a limited time, and makes one attempt. Callers decide whether to try again.
 *
 * <p>A key consists of parts out of {@code a-z 0-9 . -}, separated by {@code /}.
 */
public interface ObjectStore extends AutoCloseable {
    /** Object in a listing. */
    record Listed(String key, long bytes) {}

    /**
     * Stores an object, which is whole, durable and readable when this returns. After an exception,
     * the object may still appear, even much later, but never in part or with other bytes.
     */
    void put(String key, ObjectContent content) throws StoreException;

    /**
     * Returns exactly {@code bytes} bytes from {@code position} on, in a new heap buffer.
     *
     * @throws StoreException of the kind {@code DAMAGED} if the object is shorter
     */
    ByteBuffer get(String key, long position, int bytes) throws StoreException;

    /**
     * Returns a whole object, in a new heap buffer.
     *
     * @throws StoreException of the kind {@code DAMAGED} if it is larger than {@code maxBytes}
     */
    ByteBuffer getWhole(String key, int maxBytes) throws StoreException;

    /**
     * Returns the next objects below a folder, at any depth, ordered by key. Only an empty list
     * means that there are no more.
     *
     * @param folder empty, or the start of keys up to and including a {@code /}
     * @param afterKey last key of the previous call; empty for the first call
     */
    List<Listed> list(String folder, String afterKey) throws StoreException;

    /**
     * Returns the names of the folders directly below {@code folder} that hold objects, ordered.
     */
    List<String> folders(String folder) throws StoreException;

    /** Deletes an object. Succeeds if there is none. */
    void delete(String key) throws StoreException;

    /** Returns the location for messages, such as {@code s3://logs/prod}. It has no secret. */
    String location();

    default boolean isBucket() {
        return StoreSettings.isUrl(location());
    }

    /**
     * Returns a store to use instead of this one, which leaves so many bytes free if it is on a
     * disk.
     */
    default ObjectStore sparing(long bytes) {
        return this;
    }

    @Override
    void close();
}
