// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import io.taffrail.model.cluster.MetadataVersion;

/** Rule that decides which metadata images a broker applies. */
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
