// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.model.tier.TierId;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Writes and reads the marker object which says that a topic's folder in the object store (its
 * tier) has been taken over, and by which other tier. If the former cluster comes back, it must
 * neither trust nor delete what is there (S14). All methods block.
 */
public final class TakeOverMarker {
    private TakeOverMarker() {}

    private static String folderIn(TierId tierId) {
        return tierId + "/taken-over/";
    }

    public static SuccessorMarkerFolder of(ObjectStore store, TierId tierId) {
        return new SuccessorMarkerFolder(store, folderIn(tierId));
    }

    /**
     * Makes a tier the only successor of another. Returns the rival, or empty if the claim holds.
     */
    public static Optional<TierId> claim(ObjectStore store, TierId former, TierId successor)
            throws StoreException {
        return of(store, former).claim(successor.value()).map(TierId::new);
    }

    /** Returns a tier other than {@code successor} that has taken over {@code former}. */
    public static Optional<TierId> rivalOf(ObjectStore store, TierId former, TierId successor)
            throws StoreException {
        return of(store, former).rivalOf(successor.value()).map(TierId::new);
    }

    /**
     * Returns whether a tier has passed to another cluster, directly or through its successors.
     *
     * @param own tiers of the cluster that asks
     */
    public static boolean isOfAnotherCluster(ObjectStore store, TierId tierId, Set<TierId> own)
            throws StoreException {
        List<TierId> successors = successorsOf(store, tierId);
        if (successors.stream().noneMatch(own::contains)) {
            return !successors.isEmpty();
        }
        for (TierId next : successors) {
            // Stored data: format 4 allowed several. One without objects is left from a failed
            // restore.
            if (own.contains(next)
                    ? isOfAnotherCluster(store, next, own)
                    : !store.list(next + "/", "").isEmpty()) {
                return true;
            }
        }
        return false;
    }

    public static void delete(ObjectStore store, TierId former, TierId successor)
            throws StoreException {
        of(store, former).delete(successor.value());
    }

    /** Returns the tiers that have taken over this one. There is more than one after a failure. */
    public static List<TierId> successorsOf(ObjectStore store, TierId tierId)
            throws StoreException {
        return of(store, tierId).successors().stream().map(TierId::new).toList();
    }

    /** Throws a refusal if a tier was taken over. */
    public static void requireNone(ObjectStore store, TierId tierId, String topic)
            throws StoreException {
        List<TierId> successors = successorsOf(store, tierId);
        if (!successors.isEmpty()) {
            throw new StoreException(
                    StoreException.Kind.REFUSED,
                    "another cluster has taken over the topic '%s' and deletes its objects, so this one no longer uploads it. Move its clients there, and copy the records from the uploaded end in 'taffrail topic describe' on, which only this cluster has. Then delete it here (%s has the object %s%s)"
                            .formatted(
                                    topic, store.location(), folderIn(tierId), successors.get(0)));
        }
    }
}
