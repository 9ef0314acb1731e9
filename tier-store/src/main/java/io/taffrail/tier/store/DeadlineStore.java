// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import java.nio.ByteBuffer;
import java.util.List;

/**
 * Wraps an object store and runs its calls on other threads, so that a call that hangs fails
 * instead of blocking its caller forever. Thread-safe.
 */
record DeadlineStore(ObjectStore store, StoreRequestThreads threads) implements ObjectStore {
    private <T> T call(String verb, String key, StoreRequestThreads.Request<T> request)
            throws StoreException {
        return threads.call(verb + " " + location() + "/" + key, request);
    }

    @Override
    public void put(String key, ObjectContent content) throws StoreException {
        call(
                "write",
                key,
                () -> {
                    store.put(key, content);
                    return null;
                });
    }

    @Override
    public ByteBuffer get(String key, long position, int bytes) throws StoreException {
        return call("read", key, () -> store.get(key, position, bytes));
    }

    @Override
    public ByteBuffer getWhole(String key, int maxBytes) throws StoreException {
        return call("read", key, () -> store.getWhole(key, maxBytes));
    }

    @Override
    public List<Listed> list(String folder, String afterKey) throws StoreException {
        return call("list", folder, () -> store.list(folder, afterKey));
    }

    @Override
    public List<String> folders(String folder) throws StoreException {
        return call("list", folder, () -> store.folders(folder));
    }

    @Override
    public void delete(String key) throws StoreException {
        call(
                "delete",
                key,
                () -> {
                    store.delete(key);
                    return null;
                });
    }

    @Override
    public ObjectStore sparing(long bytes) {
        return new DeadlineStore(store.sparing(bytes), threads);
    }

    @Override
    public String location() {
        return store.location();
    }

    @Override
    public void close() {
        threads.close();
        store.close();
    }
}
