// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataImage;

/**
 * Chooses the error for a topic or partition that is not in this broker's metadata. Clients do not
 * retry after UNKNOWN_TOPIC, so a broker that has not read any metadata yet answers with an error
 * that they do retry.
 */
public final class MissingTopicErrors {
    private MissingTopicErrors() {}

    /**
     * Returns UNKNOWN_TOPIC, or LEADER_UNKNOWN if this broker has not read any metadata yet.
     * Clients do not retry after UNKNOWN_TOPIC, so a broker that has just started must not return
     * it.
     */
    public static LogFailure failure(MetadataImage image, String message) {
        return NoMetadataError.isIn(image)
                ? NoMetadataError.failure()
                : LogFailure.of(LogError.UNKNOWN_TOPIC, message);
    }
}
