// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.grpc.Attributes;
import io.grpc.ServerInterceptor;
import io.grpc.ServerServiceDefinition;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import java.net.SocketAddress;
import javax.net.ssl.SSLSession;

/**
 * Plugs TLS, authentication and access control into the gRPC server. It intercepts every call, and
 * sees parsed requests. Called on the event loops.
 */
public interface ApiSecurity extends ServerInterceptor {
    /**
     * Returns the context for a new TLS connection.
     *
     * @param forNode whether the caller says that it is a node
     */
    SslContext tls(boolean forNode);

    /** Returns the service that checks credentials. Its calls must not pass this interceptor. */
    ServerServiceDefinition signIn();

    /** Called before a connection is read. May add attributes for its calls. */
    void onConnection(Channel channel, Attributes.Builder attributes);

    /**
     * Called for a client of another server in this process, which reads that connection and limits
     * it. May add attributes for the client's calls.
     */
    void onLocalConnection(Channel channel, Attributes.Builder attributes);

    /** Called when the TLS handshake of a connection with these attributes has succeeded. */
    void onHandshake(Channel channel, Attributes attributes, SSLSession session);

    /** Called when the TLS handshake of a connection has failed. */
    void onFailedHandshake(SocketAddress address, Throwable cause);
}
