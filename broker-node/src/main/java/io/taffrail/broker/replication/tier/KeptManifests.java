// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupTopic;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.Backups;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.Uploaded;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.backup.PointCheck;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.store.StoreException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Manifests that the oldest recovery point names, which limit the deletions in tiers (B8).
 * Thread-safe. Blocks.
 */
final class KeptManifests {
    private record Key(TierId tierId, int partition) {}

    private final BackupStore backups;
    private BackupPoint loaded; // guarded by this; null at first
    private Map<Key, Uploaded> pointers = Map.of(); // guarded by this

    KeptManifests(BackupStore backups) {
        this.backups = backups;
    }

    /** Returns whether a manifest that was replaced may still be needed. */
    static boolean exist(Backups kept) {
        return kept.isActive() || kept.keepsOrigin();
    }

    /**
     * Returns the oldest manifest of a tier that must stay whole, or empty if that is not known, so
     * that nothing may be deleted.
     */
    Optional<TierManifest> oldest(Backups kept, TierId tierId, PartitionObjects objects)
            throws StoreException {
        if (kept.keepsOrigin() || kept.oldest().isEmpty()) {
            return Optional.empty();
        }
        Uploaded pointer =
                pointersOf(kept.oldest().get()).get(new Key(tierId, objects.partition()));
        return pointer == null ? Optional.empty() : objects.intactManifest(pointer.manifest());
    }

    private synchronized Map<Key, Uploaded> pointersOf(BackupPoint point) throws StoreException {
        if (!point.equals(loaded)) {
            Map<Key, Uploaded> found = new HashMap<>();
            for (BackupTopic topic :
                    backups.intactIndex(point).map(BackupIndex::getTopicsList).orElse(List.of())) {
                for (int number = 0; number < topic.getPartitionsCount(); number++) {
                    Optional<Uploaded> pointer =
                            new PointCheck.Part(topic, number).tier().uploaded();
                    if (pointer.isPresent()) {
                        found.put(
                                new Key(pointer.get().manifest().tierId(), number), pointer.get());
                    }
                }
            }
            pointers = found;
            loaded = point;
        }
        return pointers;
    }
}
