// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import java.io.IOException;

/** Stores a controller's {@link QuorumFormation} durably. */
public interface QuorumFormationStore {
    /** Stores the formation. It is durable when this method returns. */
    void store(QuorumFormation formation) throws IOException;
}
