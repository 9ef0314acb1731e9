// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.metadata;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataImage;
import java.util.Optional;

/** Error for a request that needs a higher feature level than the cluster has. */
public final class LowFeatureLevel {
    private LowFeatureLevel() {}

    /**
     * Returns FEATURE_LEVEL_TOO_LOW, or empty if the level is in effect. A broker without metadata
     * does not know the level. It returns LEADER_UNKNOWN, so that the client tries again.
     *
     * @param features subject of the message, in the plural, such as "transactions"
     */
    public static Optional<LogFailure> refusal(MetadataImage image, int required, String features) {
        if (image.featureLevel() >= required) {
            return Optional.empty();
        }
        if (NoMetadata.isIn(image)) {
            return Optional.of(NoMetadata.failure());
        }
        return Optional.of(
                LogFailure.of(
                                LogError.FEATURE_LEVEL_TOO_LOW,
                                ("%s need feature level %d, but the cluster has %d:"
                                                + " upgrade all nodes, and run 'taffrail cluster finalize'")
                                        .formatted(features, required, image.featureLevel()))
                        .with("required", required));
    }
}
