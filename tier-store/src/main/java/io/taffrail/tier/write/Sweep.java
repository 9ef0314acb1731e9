// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.bucket.TakeOverMarker;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletion of objects that no manifest can need (S6, S7). It depends on no clock and no leadership.
 * All methods block.
 */
public final class Sweep {
    private static final Logger LOG = LoggerFactory.getLogger(Sweep.class);

    private Sweep() {}

    /**
     * Deletes the objects of a partition that were named before a committed manifest, or in a tier
     * that it has taken over, and that it does not need.
     *
     * @return the objects that the manifest needs and that the store lacks, itself included
     */
    public static List<ObjectKey> partition(
            PartitionObjects objects, TopicTier tier, TierManifest committed)
            throws StoreException {
        return run(objects, tier, committed, tiersOf(tier, committed));
    }

    /** Returns the same as {@link #partition}, but deletes nothing. */
    public static List<ObjectKey> missing(
            PartitionObjects objects, TopicTier tier, TierManifest committed)
            throws StoreException {
        return run(objects, tier, committed, List.of());
    }

    /** Returns the tiers in which a sweep deletes. */
    private static List<TierId> tiersOf(TopicTier tier, TierManifest committed) {
        return committed.getLogStartOffset() < committed.getSweepFormerFromOffset()
                ? List.of(tier.tierId())
                : tier.owned();
    }

    private static List<ObjectKey> run(
            PartitionObjects objects, TopicTier tier, TierManifest committed, List<TierId> swept)
            throws StoreException {
        TakeOverMarker.requireNone(objects.store(), tier.tierId(), committed.getTopic().getName());
        AtomicLong deleted = new AtomicLong();
        ObjectName limit = ObjectKey.of(committed).name();
        Set<ObjectKey> unseen = needs(objects, committed);
        Set<ObjectKey> needed = Set.copyOf(unseen);
        // Manifests first, so that none is left without its objects.
        for (ObjectKey.Kind kind : List.of(ObjectKey.Kind.MANIFEST, ObjectKey.Kind.DATA)) {
            for (TierId tierId :
                    kind == ObjectKey.Kind.DATA ? withNeeded(tier.owned(), needed) : tier.owned()) {
                objects.forEachKey(
                        kind.folderIn(tierId, objects.partition()),
                        key -> {
                            unseen.remove(key);
                            if (!needed.contains(key)
                                    && swept.contains(tierId)
                                    && (key.name().isBefore(limit)
                                            || !tierId.equals(tier.tierId()))) {
                                objects.store().delete(key.toString());
                                if (key.kind() == ObjectKey.Kind.DATA) {
                                    deleted.incrementAndGet();
                                }
                            }
                        });
            }
        }
        if (deleted.get() > 0) {
            LOG.info(
                    "{}-{}: deleted {} objects that had expired or were left by failed uploads. Objects from a backup stay only together with their manifest",
                    committed.getTopic().getName(),
                    objects.partition(),
                    deleted.get());
        }
        return List.copyOf(unseen);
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
