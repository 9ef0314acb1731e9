// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.tier.store.ObjectContent;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.RetryingStore;
import io.taffrail.tier.store.StoreException;
import java.util.UUID;

/**
 * Writes and looks for the marker object by which brokers recognise that they all use their
 * cluster's object store (S13). It also probes whether a broker may list, write, read and delete
 * there. All methods block.
 */
public final class StoreMarker {
    private static final String FOLDER = "stores/";

    private StoreMarker() {}

    private static byte[] content(UUID storeId) {
        return ("taffrail-store 1\n" + storeId + "\n").getBytes(UTF_8);
    }

    /** Lists first, because SeaweedFS reports a PUT to a missing bucket as a missing permission. */
    public static void create(ObjectStore store, UUID storeId) throws StoreException {
        if (!isListed(store, storeId)) {
            store.put(FOLDER + storeId, ObjectContent.of(content(storeId)));
        }
    }

    public static void delete(ObjectStore store, UUID storeId) throws StoreException {
        store.delete(FOLDER + storeId);
    }

    /** Returns whether the store has the marker. It lists, because a new directory has no root. */
    public static boolean isListed(ObjectStore store, UUID storeId) throws StoreException {
        String key = FOLDER + storeId;
        return store.list(FOLDER, key.substring(0, key.length() - 1)).stream()
                .anyMatch(object -> object.key().equals(key));
    }

    /** Returns whether the store has the marker of any cluster. */
    public static boolean hasAny(ObjectStore store) throws StoreException {
        return !store.list(FOLDER, "").isEmpty();
    }

    /** Throws a refusal unless the store has the marker. Only its existence counts. */
    public static void require(ObjectStore store, UUID storeId) throws StoreException {
        try {
            var _ = store.get(FOLDER + storeId, 0, 1);
        } catch (StoreException e) {
            throw e.isOfObject() ? otherStore(store, storeId) : e;
        }
    }

    private static StoreException otherStore(ObjectStore store, UUID storeId) {
        return new StoreException(
                StoreException.Kind.REFUSED,
                "%s is not the store of this cluster. Give all brokers the same tier.store: a bucket, or a directory that they share. It lacks the object %s%s"
                        .formatted(store.location(), FOLDER, storeId));
    }

    /** Checks that the store has the marker, and that a broker may do all that tiers need. */
    public static void probe(ObjectStore probed, UUID storeId, int brokerId) throws StoreException {
        ObjectStore store = RetryingStore.withoutPauses(probed);
        if (!isListed(store, storeId)) {
            throw otherStore(store, storeId);
        }
        String key = FOLDER + storeId + "." + brokerId + ".probe";
        store.put(key, ObjectContent.of(content(storeId)));
        require(store, storeId);
        store.delete(key);
    }
}
