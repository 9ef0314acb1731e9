// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import io.taffrail.api.StatusTranslator;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.MetadataImage;
import java.util.Optional;

/**
 * Creates the error of a broker that has not read the cluster's metadata yet, so that its empty
 * image does not pass for an empty cluster. That state lasts while the broker reaches no
 * controller, or waits for its disk (P2).
 */
public final class NoMetadataError {
    private NoMetadataError() {}

    /**
     * Returns whether this is the image of such a broker. Every later one has its registration
     * (P4).
     */
    public static boolean isIn(MetadataImage image) {
        return image.brokers().isEmpty();
    }

    /** Returns LEADER_UNKNOWN, after which clients try again or ask another broker. */
    public static LogFailure failure() {
        return LogFailure.of(
                LogError.LEADER_UNKNOWN,
                "this broker has just started, and has not read the cluster's metadata yet:"
                        + " try again, or ask another broker");
    }

    /** Returns the error if the broker has no metadata. */
    public static Optional<LogFailure> refusal(MetadataImage image) {
        return isIn(image) ? Optional.of(failure()) : Optional.empty();
    }

    /** Throws the error as a gRPC status if the broker has no metadata. */
    public static void refuse(MetadataImage image) {
        if (isIn(image)) {
            throw StatusTranslator.toException(failure());
        }
    }
}
