// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.bucket;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierExtent;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierId;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Searches a tiered partition's older manifests for records that are still in the object store,
 * although they lie below the log start of its highest manifest (S14). The result is an {@code
 * OlderManifestRecords}. For one thread. Blocks.
 *
 * @param sizes data objects in the store, in the order in which they were written
 */
record OlderManifests(PartitionObjects objects, Map<ObjectKey, Long> sizes, TierManifest highest) {
    /** Limit for downloads in a tier, because each run of a backup can add a manifest. */
    private static final int READS = 16;

    /**
     * Returns the records of the oldest manifest that has some, because a restore from it reaches
     * back furthest. Passes over tiers that are only read: their own cluster has its own log start.
     */
    Optional<OlderManifestRecords> find() throws StoreException {
        if (highest.getLogStartOffset() == 0 || sizes.isEmpty()) {
            return Optional.empty();
        }
        List<TierId> tiers = TierTranslator.toModel(highest.getTopic().getPlace()).owned();
        for (int i = tiers.size() - 1; i >= 0; i--) {
            for (ObjectName name : candidatesIn(tiers.get(i))) {
                Optional<TierManifest> older = objects.intactManifest(name);
                Optional<OlderManifestRecords> records =
                        older.isPresent() ? recordsOf(older.get()) : Optional.empty();
                if (records.isPresent()) {
                    return records;
                }
            }
        }
        return Optional.empty();
    }

    /** Leaves out manifests from before the oldest object, which cannot name it (S2). */
    private List<ObjectName> candidatesIn(TierId tierId) throws StoreException {
        ObjectName oldestObject = sizes.keySet().iterator().next().name();
        ObjectName last = ObjectKey.of(highest).name();
        List<ObjectName> names = new ArrayList<>();
        objects.forEachKey(
                ObjectKey.Kind.MANIFEST.folderIn(tierId, objects.partition()),
                key -> {
                    boolean isOlder = !tierId.equals(last.tierId()) || key.name().isBefore(last);
                    if (isOlder && !key.name().isBefore(oldestObject) && names.size() < READS) {
                        names.add(key.name());
                    }
                });
        return names;
    }

    private Optional<OlderManifestRecords> recordsOf(TierManifest older) throws StoreException {
        long start = older.getLogStartOffset();
        if (start >= highest.getLogStartOffset()) {
            return Optional.empty();
        }
        List<TierExtent> present = new ArrayList<>();
        addPresent(older.getNodesList(), present);
        if (present.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                new OlderManifestRecords(
                        ObjectKey.of(older),
                        Math.max(start, present.get(0).getFirstOffset()),
                        Math.min(
                                highest.getLogStartOffset(),
                                present.get(present.size() - 1).getEndOffset()),
                        OlderManifestRecords.Highest.of(highest)));
    }

    /** Adds the whole objects with entries that begin below the highest manifest's log start. */
    private void addPresent(List<TierNode> nodes, List<TierExtent> present) throws StoreException {
        for (TierNode node : nodes) {
            if (node.getExtent().getFirstOffset() >= highest.getLogStartOffset()) {
                return;
            }
            long size = node.getIndex().getPosition() + node.getIndex().getBytes();
            if (node.getPage()) {
                addPresent(inside(node), present);
            } else if (node.getExtent().getBytes() > 0
                    && sizes.getOrDefault(objects.keyOf(node), -1L) == size) {
                present.add(node.getExtent());
            }
        }
    }

    private List<TierNode> inside(TierNode page) throws StoreException {
        try {
            return objects.page(page);
        } catch (StoreException e) {
            if (!e.isOfObject()) {
                throw e;
            }
            return List.of();
        }
    }
}
