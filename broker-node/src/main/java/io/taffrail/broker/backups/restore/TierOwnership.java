// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.restore;

import io.taffrail.broker.backups.store.ObjectStoreCheck;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.FormerTier;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.bucket.TakeOverMarker;
import io.taffrail.tier.bucket.TierCatalog;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.write.TierDeletion;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Guards the restore of a topic from tiers, the folders of the object store that hold its segments.
 * It checks that the restored topic is the only owner of its former tiers (S14) and that this
 * cluster does not delete them (S7), and it marks a take-over in the object store. No option
 * overrides these checks, and refusals are thrown for the client. Thread-safe. Blocks.
 */
record TierOwnership(ObjectStore store, MetadataImage image) {

    /** Returns the retired tiers that may be a topic's, except those that were put back. */
    Set<TierId> deleted(TierCatalog.Contents contents, String topic) throws StoreException {
        Set<TierId> candidates = new TreeSet<>(contents.unreadable().keySet());
        contents.readable().stream()
                .filter(folder -> folder.topic().equals(topic))
                .forEach(folder -> candidates.add(folder.tier().tierId()));
        Set<TierId> deleted = new TreeSet<>();
        for (TierId id : candidates) {
            if (isRetired(id) && !deletionOf(id).equals(Optional.of(TierDeletion.State.KEPT))) {
                deleted.add(id);
            }
        }
        return deleted;
    }

    /**
     * Checks a topic's new place, and marks its take-over unless {@code validateOnly}. Returns the
     * place.
     */
    TopicTier acquire(TopicTier place, boolean validateOnly) throws StoreException {
        FormerTier former = place.former().get(0);
        if (former.takenOver()) {
            requireNoRival(
                    place.tierId(),
                    TakeOverMarker.successorsOf(store, place.tierId()).stream().findFirst());
            requireNoRival(
                    former.tierId(),
                    validateOnly
                            ? TakeOverMarker.rivalOf(store, former.tierId(), place.tierId())
                            : TakeOverMarker.claim(store, former.tierId(), place.tierId()));
        }
        // After the marker, which stops a deletion that has not begun.
        for (FormerTier each : place.former()) {
            if (isRetired(each.tierId())) {
                requireSpared(each.tierId(), place);
            }
        }
        return place;
    }

    static void requireNoRival(TierId tierId, Optional<TierId> rival) {
        if (rival.isPresent()) {
            throw ObjectStoreCheck.refusal(
                    "the tier %s was already taken over by %s. If that cluster is gone too, restore its tier. If its restore has failed, try again, or withdraw it with 'taffrail tier remove'"
                            .formatted(tierId, rival.get()));
        }
    }

    private void requireSpared(TierId tierId, TopicTier place) throws StoreException {
        Optional<TierDeletion.State> state = deletionOf(tierId);
        if (state.equals(Optional.of(TierDeletion.State.DELETING))) {
            throw ObjectStoreCheck.refusal(
                    "this cluster is still deleting the objects of the tier %s. Put all of them back from the bucket's versions or a backup, and try again"
                            .formatted(tierId));
        }
        if (state.isEmpty()
                && !place.owned().contains(tierId)
                && !TakeOverMarker.isOfAnotherCluster(
                        store, tierId, image.tiers().retired().keySet())) {
            throw ObjectStoreCheck.refusal(
                    "this cluster has deleted the topic of the tier %s, and may delete its objects. To keep them, restore that tier with --take-over"
                            .formatted(tierId));
        }
    }

    private boolean isRetired(TierId tierId) {
        return image.tiers().retired().containsKey(tierId);
    }

    private Optional<TierDeletion.State> deletionOf(TierId tierId) throws StoreException {
        TierDeletion deletion =
                new TierDeletion(store, tierId, image.tiers().retired().get(tierId));
        if (image.tiers().deleting().contains(tierId)) {
            deletion.assumeBegun();
        }
        return deletion.look();
    }
}
