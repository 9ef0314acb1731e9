// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier;

import io.taffrail.api.internal.v1.TierManifest;
import io.taffrail.model.tier.TopicTier;
import io.taffrail.tier.bucket.PartitionObjects;
import io.taffrail.tier.format.ObjectKey;
import io.taffrail.tier.store.StoreException;
import io.taffrail.tier.write.TierSweep;
import java.util.List;
import java.util.Optional;

/** Sweeps as a new leader makes them, which knows only the manifest. */
final class Sweeps {
    private Sweeps() {}

    /** Sweeps a partition, and returns the missing objects. */
    static List<ObjectKey> run(PartitionObjects objects, TopicTier tier, TierManifest committed)
            throws StoreException {
        return TierSweep.partition(
                        objects,
                        tier,
                        committed,
                        Optional.of(committed),
                        TierSweep.Cleared.notedIn(committed))
                .missing();
    }
}
