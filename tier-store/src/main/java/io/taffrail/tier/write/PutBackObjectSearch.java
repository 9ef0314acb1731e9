// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierNode;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Detects that deleted objects of a live topic were put back into the object store, so that a
 * {@link TierSweep} does not delete them again (S6). For one thread. Blocks.
 *
 * <p>Suppose a leader has deleted all objects below offset 200, and the log now starts at 300. An
 * object that ends at 300 was left by a crash or a failed upload. One that ends at 200 has appeared
 * after the deletion: it comes from a backup, or from a very late PUT, which looks the same.
 *
 * @param unneeded objects that a sweep is about to delete, with their sizes, in the order of their
 *     names in each folder
 */
record PutBackObjectSearch(
        PartitionObjects objects, TierSweep.Cleared cleared, Map<ObjectKey, Long> unneeded) {
    /** Offsets rise with the names, so one would do, but a copy in progress has no footer yet. */
    private static final int FOOTERS = 3;

    /**
     * Returns empty if nothing was put back. Otherwise returns a key up to which an operator can
     * delete the objects of its folder, to let the sweeps continue.
     */
    Optional<ObjectKey> find(Set<ObjectKey> needed) throws StoreException {
        if (cleared.offset() == 0) {
            return Optional.empty();
        }
        Optional<ObjectKey> data = findData(needed);
        return data.isPresent() ? data : findManifest();
    }

    /** Looks only at the present tier: the cleared offset also rises while others are spared. */
    private Optional<ObjectKey> findData(Set<ObjectKey> needed) throws StoreException {
        ObjectName limit =
                needed.stream()
                        .map(ObjectKey::name)
                        .reduce(cleared.manifest(), (a, b) -> b.isBefore(a) ? b : a);
        List<ObjectKey> oldest = unneededBefore(limit, ObjectKey.Kind.DATA);
        for (ObjectKey key : oldest.subList(0, Math.min(FOOTERS, oldest.size()))) {
            if (objects.nodeOf(key, unneeded.get(key)).filter(this::isCleared).isPresent()) {
                return Optional.of(oldest.get(oldest.size() - 1));
            }
        }
        return Optional.empty();
    }

    /** Finds a manifest of the present tier that is back with an object, also of a former tier. */
    private Optional<ObjectKey> findManifest() throws StoreException {
        for (ObjectKey key : unneededBefore(cleared.manifest(), ObjectKey.Kind.MANIFEST)) {
            List<TierNode> nodes =
                    objects.intactManifest(key.name())
                            .map(TierManifest::getNodesList)
                            .orElse(List.of());
            if (nodes.stream()
                    .filter(this::isCleared)
                    .map(objects::keyOf)
                    .anyMatch(unneeded::containsKey)) {
                return Optional.of(key);
            }
        }
        return Optional.empty();
    }

    private List<ObjectKey> unneededBefore(ObjectName limit, ObjectKey.Kind kind) {
        return unneeded.keySet().stream()
                .filter(key -> key.kind() == kind && key.name().isBefore(limit))
                .toList();
    }

    private boolean isCleared(TierNode node) {
        return node.getExtent().getEndOffset() <= cleared.offset();
    }
}
