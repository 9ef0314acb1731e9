// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.tiers;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.simulation.StoredRecord;
import io.taffrail.testsupport.SimulatedStore;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reader of the bucket for the invariants. Downloads an object again only after a PUT of its key.
 */
final class BucketContents {
    private final Map<String, List<StoredRecord>> verified = new HashMap<>();

    /** Manifest with all keys that it needs, and all offsets from its log start on. */
    record Restorable(TierManifest manifest, Set<String> keys, List<StoredRecord> records) {
        long endOffset() {
            return manifest.getEnd().getOffset();
        }
    }

    void onPut(String key) {
        verified.remove(key);
    }

    /**
     * Returns all that a manifest names.
     *
     * @throws StoreException if an object is missing or damaged, or the offsets have a gap
     */
    Restorable read(SimulatedStore store, TierManifest manifest) throws StoreException {
        PartitionObjects objects = new PartitionObjects(store, manifest.getPartition());
        Restorable found = new Restorable(manifest, new TreeSet<>(), new ArrayList<>());
        found.keys.add(ObjectKey.of(manifest).toString());
        add(objects, manifest.getNodesList(), found);
        found.records.removeIf(record -> record.offset() < manifest.getLogStartOffset());
        long next = manifest.getLogStartOffset();
        for (StoredRecord record : found.records) {
            requireOffset(manifest, next++, record.offset());
        }
        requireOffset(manifest, next, found.endOffset());
        return found;
    }

    private void add(PartitionObjects objects, List<TierNode> nodes, Restorable found)
            throws StoreException {
        for (TierNode node : nodes) {
            String key = objects.keyOf(node).toString();
            found.keys.add(key);
            if (node.getPage()) {
                add(objects, objects.page(node), found);
                continue;
            }
            var _ = objects.store().get(key, 0, 1); // it may have been deleted
            if (!verified.containsKey(key)) {
                verified.put(key, StoredRecord.allOf(objects, node));
            }
            found.records.addAll(verified.get(key));
        }
    }

    private static void requireOffset(TierManifest manifest, long expected, long found)
            throws StoreException {
        if (expected != found) {
            throw new StoreException(
                    StoreException.Kind.DAMAGED,
                    "expected offset %d in %s, found %d"
                            .formatted(expected, ObjectKey.of(manifest), found));
        }
    }
}
