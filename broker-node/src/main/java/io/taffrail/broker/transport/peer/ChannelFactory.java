// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.peer;

import io.grpc.Deadline;
import io.grpc.ManagedChannel;
import io.taffrail.model.HostPort;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** Factory of connections to other nodes, over a real or a simulated network. */
@FunctionalInterface
public interface ChannelFactory {
    /** Opens a new channel, which connects when first used. The caller must shut it down. */
    ManagedChannel open(HostPort address);

    /**
     * Opens a channel whose socket {@code thread} serves, if that is an event loop. Calls whose
     * listeners run there then need no change of threads.
     */
    default ManagedChannel open(HostPort address, Executor thread) {
        return open(address);
    }

    /**
     * Returns a deadline for a call on these channels. It runs on the clock of their network,
     * whereas gRPC's {@code withDeadlineAfter} would use the real clock even in a simulation.
     */
    default Deadline deadlineAfter(Duration time) {
        return Deadline.after(time.toNanos(), TimeUnit.NANOSECONDS);
    }
}
