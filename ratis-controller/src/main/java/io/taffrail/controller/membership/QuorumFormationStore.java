// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import java.io.IOException;

/** Storage for the formation. */
public interface QuorumFormationStore {
    /** Stores the formation. It is durable when this method returns. */
    void store(QuorumFormation formation) throws IOException;
}
