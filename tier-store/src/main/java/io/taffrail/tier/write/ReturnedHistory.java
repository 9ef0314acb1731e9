// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Search for a backup that was put back beside a live topic (S6). Single objects prove nothing,
 * because a PUT that has timed out may arrive after its object has expired. A manifest together
 * with its oldest objects does. Blocks.
 */
public final class ReturnedHistory {
    private static final int WITNESSES = 3;

    private ReturnedHistory() {}

    /**
     * Returns a manifest whose deleted records are in the store again.
     *
     * @param clearedOffset log start below which all objects were deleted
     */
    public static Optional<ObjectKey> find(
            PartitionObjects objects, TopicTier tier, TierManifest committed, long clearedOffset)
            throws StoreException {
        if (clearedOffset == 0) {
            return Optional.empty();
        }
        List<ObjectKey> manifests = new ArrayList<>();
        // A former tier proves nothing: it has kept its objects until it was taken over.
        objects.forEachKey(
                ObjectKey.Kind.MANIFEST.folderIn(tier.tierId(), objects.partition()),
                manifests::add);
        manifests.remove(ObjectKey.of(committed));
        for (ObjectKey key : manifests) {
            List<TierNode> deleted =
                    objects.intactManifest(key.name()).stream()
                            .flatMap(found -> found.getNodesList().stream())
                            .filter(
                                    node ->
                                            node.getExtent().getEndOffset() <= clearedOffset
                                                    && tier.owned()
                                                            .contains(
                                                                    objects.keyOf(node)
                                                                            .name()
                                                                            .tierId()))
                            .limit(WITNESSES)
                            .toList();
            if (!deleted.isEmpty() && exist(objects, deleted)) {
                return Optional.of(key);
            }
        }
        return Optional.empty();
    }

    private static boolean exist(PartitionObjects objects, List<TierNode> nodes)
            throws StoreException {
        try {
            for (TierNode node : nodes) {
                var unused = objects.section(node, node.getIndex());
            }
            return true;
        } catch (StoreException e) {
            if (!e.isOfObject()) {
                throw e;
            }
            return e.kind() != StoreException.Kind.MISSING;
        }
    }
}
