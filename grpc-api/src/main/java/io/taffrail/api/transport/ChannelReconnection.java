// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;

/**
 * Makes a gRPC channel look up a node's name again when it reconnects. The node may have restarted
 * with another address under the same name, as a pod does. Often nothing answers at the old
 * address, so an attempt there would take the whole timeout. Thread-safe.
 */
public final class ChannelReconnection {
    private ChannelReconnection() {}

    /**
     * Returns the same channel. If it has no connection, its next call looks the name up and
     * connects at once. Otherwise gRPC tries the address of the last connection first, pauses for
     * up to minutes after failures, and fails every call meanwhile. Callers make their own pauses.
     *
     * <p>Does not block. While another thread still handles the last failure, gRPC queues the
     * request behind it, and a call in that moment gets that failure too.
     */
    public static ManagedChannel prepare(ManagedChannel channel) {
        ConnectivityState state = channel.getState(false);
        if (state == ConnectivityState.IDLE || state == ConnectivityState.TRANSIENT_FAILURE) {
            channel.enterIdle();
        }
        return channel;
    }

    /**
     * Replaces an attempt to connect that is in progress. Called when the node is known to be back.
     * Calls that wait for the attempt use the new one.
     */
    public static void restart(ManagedChannel channel) {
        if (channel.getState(false) == ConnectivityState.CONNECTING) {
            channel.enterIdle();
        }
    }
}
