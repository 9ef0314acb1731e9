// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.model.tier.FormerTier;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.bucket.StoreFolderListing;
import io.taffrail.tier.bucket.TakeOverMarker;
import io.taffrail.tier.bucket.TierCatalog;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Plans and carries out the removal of a topic's folder in the object store (a tier) whose cluster
 * is gone, such as one that only rehearsed a restore. It deletes nothing outside that folder but
 * its own markers of a take-over. It can be repeated after a failure. Blocks.
 *
 * @param dependents tiers that were restored from it, and so need its objects
 * @param claimed tiers in which it has a marker of a take-over
 * @param hasHistory whether it has records, or the manifests of records that it has taken over
 */
public record TierRemoval(
        TierId tierId,
        List<TierId> dependents,
        List<TierId> claimed,
        boolean hasHistory,
        long objects,
        long bytes) {

    /** Finds what a removal would delete. */
    public static TierRemoval plan(ObjectStore store, TierCatalog.Contents contents, TierId tierId)
            throws StoreException {
        LongSummaryStatistics sizes = new LongSummaryStatistics();
        StoreFolderListing.forEach(store, tierId + "/", listed -> sizes.accept(listed.bytes()));
        boolean hasData = !store.list(ObjectKey.Kind.DATA.folderIn(tierId), "").isEmpty();
        List<TierId> claimed = claimedBy(store, tierId);
        boolean ownsOthers =
                !claimed.isEmpty()
                        || contents.readable().stream()
                                .map(TierCatalog.Folder::tier)
                                .anyMatch(tier ->
                                        tier.tierId().equals(tierId) && tier.owned().size() > 1);
        return new TierRemoval(
                tierId,
                dependentsOf(store, contents, tierId),
                claimed,
                hasData || (sizes.getCount() > 0 && ownsOthers),
                sizes.getCount(),
                sizes.getSum());
    }

    private static List<TierId> dependentsOf(
            ObjectStore store, TierCatalog.Contents contents, TierId tierId) throws StoreException {
        return Stream.concat(
                        TakeOverMarker.successorsOf(store, tierId).stream(),
                        contents.readable().stream()
                                .map(TierCatalog.Folder::tier)
                                .filter(tier ->
                                        tier.former().stream()
                                                .map(FormerTier::tierId)
                                                .anyMatch(tierId::equals))
                                .map(TopicTier::tierId))
                .distinct()
                .toList();
    }

    private static List<TierId> claimedBy(ObjectStore store, TierId tierId) throws StoreException {
        List<TierId> claimed = new ArrayList<>();
        for (String name : store.folders("")) {
            Optional<TierId> other = TierId.parse(name);
            if (other.isPresent()
                    && TakeOverMarker.successorsOf(store, other.get()).contains(tierId)) {
                claimed.add(other.get());
            }
        }
        return claimed;
    }

    /** Deletes a tier, and then gives up the tiers that it has claimed. */
    public static void run(ObjectStore store, TierId tierId, List<TierId> claimed)
            throws StoreException {
        boolean isEmpty;
        do {
            isEmpty = deleteSome(store, tierId);
        } while (!isEmpty);
        for (TierId former : claimed) {
            TakeOverMarker.delete(store, former, tierId);
        }
    }

    /**
     * Deletes some objects of a tier that no cluster knows. Manifests go first, so that no restore
     * finds a topic without its records.
     *
     * @return whether the tier was empty
     */
    public static boolean deleteSome(ObjectStore store, TierId tierId) throws StoreException {
        List<ObjectStore.Listed> found = store.list(ObjectKey.Kind.MANIFEST.folderIn(tierId), "");
        if (found.isEmpty()) {
            found = store.list(tierId + "/", "");
        }
        for (ObjectStore.Listed object : found) {
            store.delete(object.key());
        }
        return found.isEmpty();
    }
}
