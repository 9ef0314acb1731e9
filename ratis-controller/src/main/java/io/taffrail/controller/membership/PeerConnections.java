// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.grpc.ManagedChannel;
import io.taffrail.model.HostPort;

/** Factory for connections to the APIs of other nodes. */
public interface PeerConnections {
    /** Returns a new channel, which the caller has to shut down. It connects at the first call. */
    ManagedChannel open(HostPort apiAddress);
}
