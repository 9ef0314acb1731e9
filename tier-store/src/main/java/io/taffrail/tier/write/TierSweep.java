// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.bucket.StoreFolderListing;
import io.taffrail.tier.bucket.TakeOverMarker;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Collects the garbage of a tiered partition: it deletes the objects that no manifest can need (S6,
 * S7). It decides by the names of objects, and depends on no clock and no leadership. All methods
 * block.
 */
public final class TierSweep {
    private static final Logger LOG = LoggerFactory.getLogger(TierSweep.class);

    /**
     * Log start below which all objects were deleted.
     *
     * @param manifest committed manifest whose log start is at least the offset. Later objects are
     *     never below the offset, so a sweep need not read a failed upload, which may be unreadable
     */
    public record Cleared(long offset, ObjectName manifest) {
        public static Cleared notedIn(TierManifest committed) {
            return new Cleared(committed.getClearedOffset(), ObjectKey.of(committed).name());
        }
    }

    /**
     * Findings of a sweep.
     *
     * @param missing objects that the manifest needs and that the store lacks, itself included
     * @param returned present if nothing was deleted, because objects were put back. No manifest
     *     needs this key, or those before it in its folder
     */
    public record Result(List<ObjectKey> missing, Optional<ObjectKey> returned) {}

    private TierSweep() {}

    /**
     * Deletes the objects of a partition that were named before a committed manifest, or in a tier
     * that it has taken over, and that it does not need. Deletes none if some were put back.
     *
     * @param oldest oldest manifest that must stay whole: the committed one, unless a recovery
     *     point names another (B8). If it is empty, nothing is deleted
     */
    public static Result partition(
            PartitionObjects objects,
            TopicTier tier,
            TierManifest committed,
            Optional<TierManifest> oldest,
            Cleared cleared)
            throws StoreException {
        TakeOverMarker.requireNone(objects.store(), tier.tierId(), committed.getTopic().getName());
        Set<ObjectKey> needed = needs(objects, committed);
        // One listing serves the search and the deletion, because a copy may begin between two.
        Map<ObjectKey, Long> listed = list(objects, tier, needed);
        List<ObjectKey> missing = needed.stream().filter(key -> !listed.containsKey(key)).toList();
        if (oldest.isEmpty()) {
            return new Result(missing, Optional.empty());
        }
        if (!oldest.get().equals(committed)) {
            needed.addAll(needs(objects, oldest.get()));
        }
        Map<ObjectKey, Long> unneeded = new LinkedHashMap<>(listed);
        unneeded.keySet()
                .removeIf(key -> needed.contains(key) || !reaches(key, tier, oldest.get()));
        Optional<ObjectKey> returned =
                new PutBackObjectSearch(objects, cleared, unneeded).find(needed);
        if (returned.isEmpty()) {
            List<ObjectKey> deleted = new ArrayList<>();
            try {
                for (ObjectKey key : unneeded.keySet()) {
                    objects.store().delete(key.toString());
                    deleted.add(key);
                }
            } finally {
                log(deleted, tier, committed, cleared);
            }
        }
        return new Result(missing, returned);
    }

    /** Lists the manifests first, so that no deletion leaves one without its objects. */
    private static Map<ObjectKey, Long> list(
            PartitionObjects objects, TopicTier tier, Set<ObjectKey> needed) throws StoreException {
        Map<ObjectKey, Long> sizes = new LinkedHashMap<>();
        for (ObjectKey.Kind kind : List.of(ObjectKey.Kind.MANIFEST, ObjectKey.Kind.DATA)) {
            for (TierId tierId :
                    kind == ObjectKey.Kind.DATA ? withNeeded(tier.owned(), needed) : tier.owned()) {
                StoreFolderListing.forEach(
                        objects.store(),
                        kind.folderIn(tierId, objects.partition()),
                        listed ->
                                ObjectKey.parse(listed.key())
                                        .ifPresent(key -> sizes.put(key, listed.bytes())));
            }
        }
        return sizes;
    }

    /** Returns whether a sweep may delete an object that the manifest does not need. */
    private static boolean reaches(ObjectKey key, TopicTier tier, TierManifest committed) {
        TierId tierId = key.name().tierId();
        if (tierId.equals(tier.tierId())) {
            return key.name().isBefore(ObjectKey.of(committed).name());
        }
        return tier.owned().contains(tierId)
                && committed.getLogStartOffset() >= committed.getSweepFormerFromOffset();
    }

    private static void log(
            List<ObjectKey> deleted, TopicTier tier, TierManifest committed, Cleared cleared) {
        if (deleted.isEmpty()) {
            return;
        }
        String partition = committed.getTopic().getName() + "-" + committed.getPartition();
        List<ObjectKey> data =
                deleted.stream().filter(key -> key.kind() != ObjectKey.Kind.MANIFEST).toList();
        LOG.info(
                "{}: deleted {} data objects and {} manifests that had expired or were left by failed uploads",
                partition,
                data.size(),
                deleted.size() - data.size());
        long former =
                data.stream().filter(key -> !key.name().tierId().equals(tier.tierId())).count();
        if (former > 0 && cleared.offset() > 0) {
            LOG.warn(
                    "{}: deleted {} expired objects in tiers that this topic has taken over. If you had put them back from a backup, copy the backup to another directory or prefix, and restore it in a second cluster",
                    partition,
                    former);
        }
    }

    /**
     * Adds the tiers that are only read, because their own cluster may delete what is needed here.
     */
    private static List<TierId> withNeeded(List<TierId> owned, Set<ObjectKey> needed) {
        return Stream.concat(
                        owned.stream(), needed.stream().map(key -> key.name().tierId()).sorted())
                .distinct()
                .toList();
    }

    private static Set<ObjectKey> needs(PartitionObjects objects, TierManifest manifest)
            throws StoreException {
        Set<ObjectKey> keys = new LinkedHashSet<>(List.of(ObjectKey.of(manifest)));
        for (TierNode node : manifest.getNodesList()) {
            keys.add(objects.keyOf(node));
            if (node.getPage()) {
                objects.page(node).forEach(inside -> keys.add(objects.keyOf(inside)));
            }
        }
        return keys;
    }
}
