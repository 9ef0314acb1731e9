// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;

/** Store that passes all requests on to another one. */
class ForwardingStore implements ObjectStore {
    private final ObjectStore target;

    ForwardingStore(ObjectStore target) {
        this.target = target;
    }

    static byte[] bytesOf(ObjectContent content) throws StoreException {
        try (InputStream source = content.open()) {
            return source.readAllBytes();
        } catch (IOException e) {
            throw new StoreException(StoreException.Kind.UNAVAILABLE, "cannot read the content", e);
        }
    }

    @Override
    public void put(String key, ObjectContent content) throws StoreException {
        target.put(key, content);
    }

    @Override
    public ByteBuffer get(String key, long position, int bytes) throws StoreException {
        return target.get(key, position, bytes);
    }

    @Override
    public ByteBuffer getWhole(String key, int maxBytes) throws StoreException {
        return target.getWhole(key, maxBytes);
    }

    @Override
    public List<Listed> list(String folder, String afterKey) throws StoreException {
        return target.list(folder, afterKey);
    }

    @Override
    public List<String> folders(String folder) throws StoreException {
        return target.folders(folder);
    }

    @Override
    public void delete(String key) throws StoreException {
        target.delete(key);
    }

    @Override
    public String location() {
        return target.location();
    }

    @Override
    public void close() {
        target.close();
    }
}
