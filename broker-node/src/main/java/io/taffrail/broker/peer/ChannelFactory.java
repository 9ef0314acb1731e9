// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.peer;

import io.grpc.ManagedChannel;
import io.taffrail.model.HostPort;

/** Factory of connections to other nodes, over a real or a simulated network. */
@FunctionalInterface
public interface ChannelFactory {
    /** Opens a new channel, which connects when first used. The caller must shut it down. */
    ManagedChannel open(HostPort address);
}
