// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.tier.bucket.StoreMarker;
import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.LongAdder;

/**
 * Wraps this broker's object store, and passes requests on only while the store has the cluster's
 * marker (S13). In any other store all requests fail as in an outage, so that no object goes there,
 * and none counts as lost. Thread-safe.
 */
final class VerifiedObjectStore implements ObjectStore {
    private final ObjectStore store;
    private final LongAdder uploadedBytes = new LongAdder();
    private final LongAdder downloadedBytes = new LongAdder();
    private final LongAdder failures = new LongAdder();
    private volatile Optional<UUID> expected = Optional.empty();
    private volatile Optional<UUID> found = Optional.empty();
    private volatile boolean isReadOnly;

    private interface Request<T> {
        T run() throws StoreException;
    }

    VerifiedObjectStore(ObjectStore store) {
        this.store = store;
    }

    void expect(Optional<UUID> storeId, boolean isRehearsal) {
        isReadOnly = isRehearsal;
        expected = storeId;
    }

    /** Looks for the cluster's marker now. Blocks. */
    void verify() throws StoreException {
        Optional<UUID> storeId = expected;
        try {
            StoreMarker.require(
                    store,
                    storeId.orElseThrow(() ->
                            new StoreException(
                                    StoreException.Kind.REFUSED,
                                    "the cluster has not chosen a store yet")));
            found = storeId;
        } catch (StoreException e) {
            found = Optional.empty();
            failures.increment();
            throw e;
        }
    }

    private <T> T request(Request<T> request) throws StoreException {
        if (found.isEmpty() || !found.equals(expected)) {
            verify();
        }
        try {
            return request.run();
        } catch (StoreException e) {
            failures.increment();
            if (e.kind() == StoreException.Kind.MISSING) {
                verify(); // a volume that is not mounted lacks every object
            }
            throw e;
        }
    }

    @Override
    public void put(String key, ObjectContent content) throws StoreException {
        requireWritable();
        request(() -> {
            store.put(key, content);
            return null;
        });
        uploadedBytes.add(content.bytes());
    }

    @Override
    public ByteBuffer get(String key, long position, int bytes) throws StoreException {
        return counted(request(() -> store.get(key, position, bytes)));
    }

    @Override
    public ByteBuffer getWhole(String key, int maxBytes) throws StoreException {
        return counted(request(() -> store.getWhole(key, maxBytes)));
    }

    private void requireWritable() throws StoreException {
        if (isReadOnly) {
            throw new StoreException(
                    StoreException.Kind.REFUSED, "a rehearsal never writes to the store"); // B15
        }
    }

    private ByteBuffer counted(ByteBuffer bytes) {
        downloadedBytes.add(bytes.remaining());
        return bytes;
    }

    @Override
    public List<Listed> list(String folder, String afterKey) throws StoreException {
        List<Listed> page = request(() -> store.list(folder, afterKey));
        if (page.isEmpty() && afterKey.isEmpty()) {
            verify(); // as for a missing object
        }
        return page;
    }

    @Override
    public List<String> folders(String folder) throws StoreException {
        return request(() -> store.folders(folder));
    }

    @Override
    public void delete(String key) throws StoreException {
        requireWritable();
        request(() -> {
            store.delete(key);
            return null;
        });
    }

    @Override
    public String location() {
        return store.location();
    }

    @Override
    public void close() {
        store.close();
    }

    long uploadedBytes() {
        return uploadedBytes.sum();
    }

    long downloadedBytes() {
        return downloadedBytes.sum();
    }

    long failures() {
        return failures.sum();
    }
}
