// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.tier;

import io.taffrail.api.internal.v1.BackupIndex;
import io.taffrail.api.internal.v1.BackupTopic;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.model.tier.BackupMetadata;
import io.taffrail.model.tier.BackupPoint;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.model.tier.TierId;
import io.taffrail.tier.backup.BackupStore;
import io.taffrail.tier.backup.RecoveryPointVerifier;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.store.StoreException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the tier manifests that the oldest recovery point of the backups names. A restore needs
 * their objects, so they limit what may be deleted from tiered storage (B8). Thread-safe; methods
 * block.
 */
final class BackupPinnedManifests {
    private record Key(TierId tierId, int partition) {}

    private final BackupStore backups;
    private BackupPoint loaded; // guarded by this; null at first
    private Map<Key, ManifestPointer> pointers = Map.of(); // guarded by this

    BackupPinnedManifests(BackupStore backups) {
        this.backups = backups;
    }

    /** Returns whether a manifest that was replaced may still be needed. */
    static boolean exist(BackupMetadata kept) {
        return kept.isActive() || kept.keepsOrigin();
    }

    /**
     * Returns the oldest manifest of a tier that must stay whole, or empty if that is not known, so
     * that nothing may be deleted.
     */
    Optional<TierManifest> oldest(BackupMetadata kept, TierId tierId, PartitionObjects objects)
            throws StoreException {
        if (kept.keepsOrigin() || kept.oldest().isEmpty()) {
            return Optional.empty();
        }
        ManifestPointer pointer =
                pointersOf(kept.oldest().get()).get(new Key(tierId, objects.partition()));
        return pointer == null ? Optional.empty() : objects.intactManifest(pointer.manifest());
    }

    private synchronized Map<Key, ManifestPointer> pointersOf(BackupPoint point)
            throws StoreException {
        if (!point.equals(loaded)) {
            Map<Key, ManifestPointer> found = new HashMap<>();
            for (BackupTopic topic :
                    backups.intactIndex(point).map(BackupIndex::getTopicsList).orElse(List.of())) {
                for (int number = 0; number < topic.getPartitionsCount(); number++) {
                    Optional<ManifestPointer> pointer =
                            new RecoveryPointVerifier.Part(topic, number).tier().uploaded();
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
