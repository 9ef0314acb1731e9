// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.netty.buffer.ByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.taffrail.kafka.cluster.Appends;
import io.taffrail.kafka.cluster.Caller;
import io.taffrail.kafka.cluster.Reads;
import io.taffrail.kafka.server.BadClientException;
import io.taffrail.kafka.server.Conversation;
import io.taffrail.model.HostPort;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * State of one connection: its identity and its streams to the cluster. For the connection's
 * thread.
 */
public final class Session implements Conversation {
    /** Enough for a token. */
    private static final int UNAUTHENTICATED_BYTES = 32 << 10;

    private static final Set<ApiKeys> WITHOUT_IDENTITY =
            EnumSet.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

    /** Time that a client has to authenticate. */
    private static final long GRACE_MS = 30_000;

    final Services services;
    private final Channel channel;
    private final long openedMs = System.currentTimeMillis();
    private Caller caller;
    private Appends appends;
    private Reads reads;
    private long identityEndMs;

    /** Mechanism of the authentication in progress. */
    Optional<String> mechanism = Optional.empty();

    /** Whether the next frame is a token without a header, as after SaslHandshake 0. */
    boolean expectsBareToken;

    /** Name of the client's library, if it has sent one. */
    String software = "";

    public Session(Services services, Channel channel) {
        this.services = services;
        this.channel = channel;
        this.identityEndMs = services.requiresSasl() ? Long.MIN_VALUE : Long.MAX_VALUE;
        openStreams(
                new Caller(
                        services.brokers(),
                        services.records().apply(channel),
                        services.authorization(),
                        channel.eventLoop()));
    }

    private void openStreams(Caller identity) {
        caller = identity;
        appends = new Appends(identity, services.producerIds());
        reads = new Reads(identity, services.memory(), new OutgoingRecords(services.memory()));
    }

    /** Makes all later calls with a new token. */
    void authenticate(Caller identity, long endMs) {
        close();
        openStreams(identity);
        identityEndMs = endMs;
    }

    Caller caller() {
        return caller;
    }

    boolean isJava() {
        return software.equals("apache-kafka-java");
    }

    Appends appends() {
        return appends;
    }

    Reads reads() {
        return reads;
    }

    EventLoop thread() {
        return channel.eventLoop();
    }

    ByteBufAllocator allocator() {
        return channel.alloc();
    }

    HostPort clientAddress() {
        InetSocketAddress address = (InetSocketAddress) channel.remoteAddress();
        return new HostPort(address.getAddress().getHostAddress(), address.getPort());
    }

    private boolean neverAuthenticated() {
        return identityEndMs == Long.MIN_VALUE;
    }

    boolean maySend(ApiKeys key) {
        return WITHOUT_IDENTITY.contains(key) || System.currentTimeMillis() < identityEndMs;
    }

    /** Ends the connection unless the client may send this request now. */
    void requireIdentity(ApiKeys key) {
        if (!maySend(key)) {
            throw new BadClientException(
                    neverAuthenticated()
                            ? "the client has not authenticated: it needs security.protocol=SASL_SSL"
                            : "the client's token has expired");
        }
    }

    @Override
    public int maxRequestBytes() {
        return neverAuthenticated() ? UNAUTHENTICATED_BYTES : services.memory().maxRequestBytes();
    }

    @Override
    public Conversation.Exchange parse(ByteBuffer frame) {
        if (expectsBareToken) {
            expectsBareToken = false;
            return Call.ofBareToken(this, frame);
        }
        return Call.parse(this, frame);
    }

    @Override
    public void tick() {
        if (neverAuthenticated() && System.currentTimeMillis() - openedMs > GRACE_MS) {
            throw new BadClientException("the client has not authenticated within 30 s");
        }
        reads.dropUnused();
    }

    @Override
    public void close() {
        appends.close();
        reads.close();
    }
}
