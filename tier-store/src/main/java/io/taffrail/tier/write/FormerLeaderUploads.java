// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierId;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the objects that former leaders of a partition have uploaded after the committed manifest,
 * and deletes their manifests except the highest. A {@link TierSweep} never reaches them, because
 * it deletes only what was named before that manifest (S6). All methods block.
 */
public final class FormerLeaderUploads {
    private static final Logger LOG = LoggerFactory.getLogger(FormerLeaderUploads.class);

    private final PartitionObjects objects;
    private final ObjectName committed;
    private final int leaderEpoch;

    /**
     * @param committed manifest in metadata that already has {@code leaderEpoch}, so that no later
     *     one of a former epoch can be committed (S3)
     */
    public FormerLeaderUploads(
            PartitionObjects objects,
            TierId tierId,
            Optional<ObjectName> committed,
            int leaderEpoch) {
        this.objects = objects;
        this.committed =
                committed
                        .filter(name -> name.tierId().equals(tierId))
                        .orElse(new ObjectName(tierId, 0, 0));
        this.leaderEpoch = leaderEpoch;
    }

    /**
     * Returns whether there is data. It must stay until a higher manifest is committed, because its
     * own manifest may still arrive.
     */
    public boolean haveData() throws StoreException {
        return !list(ObjectKey.Kind.DATA).isEmpty();
    }

    /** Deletes the manifests but the highest, which a restore would take (S14). */
    public void deleteLowerManifests() throws StoreException {
        List<ObjectKey> manifests = list(ObjectKey.Kind.MANIFEST);
        try {
            for (int i = 0; i < manifests.size() - 1; i++) {
                objects.store().delete(manifests.get(i).toString());
            }
        } catch (StoreException e) {
            // This must not stop the uploads. The next sweep meets the same failure, and reports
            // it.
            LOG.debug("could not delete a manifest of a former leader", e);
        }
    }

    private List<ObjectKey> list(ObjectKey.Kind kind) throws StoreException {
        String folder = kind.folderIn(committed.tierId(), objects.partition());
        String afterKey = new ObjectKey(kind, objects.partition(), committed).toString();
        return objects.store().list(folder, afterKey).stream()
                .flatMap(listed -> ObjectKey.parse(listed.key()).stream())
                .filter(key -> key.name().leaderEpoch() < leaderEpoch)
                .toList();
    }
}
