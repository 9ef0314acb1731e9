// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.util.ReferenceCountUtil;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/**
 * Tests a node's certificate and private key by running a TLS handshake in memory. It finds
 * problems that the JDK's checks miss, because the API port and its clients may use BoringSSL.
 */
final class TrialHandshake {
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int MAX_STEPS = 100;

    private TrialHandshake() {}

    /** Throws if the two cannot connect. Does not check host names. */
    static void run(SslContext clients, SslContext servers) throws SSLException {
        SSLEngine client = clients.newEngine(UnpooledByteBufAllocator.DEFAULT);
        SSLEngine server = servers.newEngine(UnpooledByteBufAllocator.DEFAULT);
        try {
            SSLParameters parameters = client.getSSLParameters();
            parameters.setEndpointIdentificationAlgorithm("");
            client.setSSLParameters(parameters);
            exchange(client, server);
        } finally {
            ReferenceCountUtil.release(client);
            ReferenceCountUtil.release(server);
        }
    }

    private static void exchange(SSLEngine client, SSLEngine server) throws SSLException {
        ByteBuffer toServer = ByteBuffer.allocate(BUFFER_BYTES);
        ByteBuffer toClient = ByteBuffer.allocate(BUFFER_BYTES);
        ByteBuffer message = ByteBuffer.allocate(1);
        ByteBuffer received = ByteBuffer.allocate(BUFFER_BYTES);
        for (int i = 0; received.position() == 0; i++) {
            if (i == MAX_STEPS) {
                throw new SSLException("the handshake does not finish");
            }
            client.wrap(message, toServer);
            receive(server, toServer, received);
            server.wrap(ByteBuffer.allocate(0), toClient);
            receive(client, toClient, received);
        }
    }

    private static void receive(SSLEngine engine, ByteBuffer records, ByteBuffer received)
            throws SSLException {
        engine.unwrap(records.flip(), received);
        records.compact();
        for (Runnable task = engine.getDelegatedTask();
                task != null;
                task = engine.getDelegatedTask()) {
            task.run();
        }
    }
}
