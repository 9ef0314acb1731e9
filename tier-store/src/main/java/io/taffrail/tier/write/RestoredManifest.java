// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.write;

import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.api.internal.v1.TierTopic;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.model.tier.Uploaded;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.Manifests;
import io.taffrail.tier.store.StoreException;
import java.util.List;
import java.util.Optional;

/**
 * First manifest of a restored partition, in the topic's new tier (S14). It names the objects of
 * the former tier, so no record is copied. It is a copy, because the former cluster deletes its own
 * manifest at its next upload if it still runs.
 */
public final class RestoredManifest {
    /** Distance to the former leader epochs. That cluster may have used more than it uploaded. */
    static final int EPOCH_MARGIN = 1_000_000;

    private RestoredManifest() {}

    /** Stores the manifest, and returns the partition's first state. Blocks. */
    public static TierState write(PartitionObjects objects, TierTopic topic, long timeMs)
            throws StoreException {
        TopicTier tier = TierTranslator.toModel(topic.getPlace());
        List<TierId> lineage = tier.lineageOf(objects.partition());
        TierManifest former =
                objects.highestManifest(lineage.subList(1, lineage.size()))
                        .orElse(Manifests.empty(objects.partition()));
        ObjectName name =
                new ObjectName(
                        tier.tierId(),
                        Math.addExact(former.getName().getLeaderEpoch(), EPOCH_MARGIN),
                        0);
        long endOffset = former.getEnd().getOffset();
        Uploaded pointer =
                objects.put(
                        former.toBuilder()
                                .setName(TierTranslator.toProto(name))
                                .setTopic(topic)
                                .setMetadataIndex(0)
                                .setWriteTimeMs(timeMs)
                                .setRestoredEndOffset(endOffset)
                                .setInheritedEndOffset(endOffset)
                                .build());
        return new TierState(former.getLogStartOffset(), endOffset, Optional.of(pointer), false);
    }
}
