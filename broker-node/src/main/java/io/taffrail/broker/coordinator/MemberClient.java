// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.taffrail.broker.security.CallRights;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Optional;

/**
 * Identifies the client behind the stream of a consumer group's member, by its address and its
 * principal.
 *
 * @param address network address as {@code host:port}, or an empty text; for people
 * @param principal proven name of the client, if its broker knows one (G17)
 */
public record MemberClient(String address, Optional<String> principal) {
    /** Returns the client of a call. Called on the thread on which gRPC starts the call. */
    public static MemberClient of(ServerCall<?, ?> call) {
        SocketAddress client = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        String address =
                client instanceof InetSocketAddress inet
                        ? inet.getAddress().getHostAddress() + ":" + inet.getPort()
                        : "";
        return new MemberClient(address, CallRights.current().principal());
    }
}
