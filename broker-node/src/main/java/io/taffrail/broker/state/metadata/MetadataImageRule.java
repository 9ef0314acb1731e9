// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import io.taffrail.model.cluster.MetadataVersion;

/**
 * Decides whether a broker applies a metadata image that it has received. {@link #PROTOCOL} is the
 * rule that the protocol requires.
 */
public interface MetadataImageRule {
    /**
     * Rule of the protocol: no image from before the broker's registration, because it may lack
     * partitions that are placed on this broker (P4).
     */
    MetadataImageRule PROTOCOL = (image, registered) -> image.index() >= registered;

    /**
     * Returns whether the broker applies an image.
     *
     * @param registered index of the broker's registration
     */
    boolean counts(MetadataVersion image, long registered);
}
