// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import java.security.SecureRandom;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLContextSpi;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLServerSocketFactory;
import javax.net.ssl.SSLSessionContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;

/**
 * Implements a JDK {@code SSLContext} that passes each new connection to whichever context is
 * current, so that certificates can be replaced. {@link
 * io.taffrail.api.transport.CurrentSslContext} does the same for Netty.
 */
final class CurrentJdkContext extends SSLContextSpi {
    private final Supplier<SSLContext> current;
    private final CertifiedConnections connections;

    private CurrentJdkContext(Supplier<SSLContext> current, CertifiedConnections connections) {
        this.current = current;
        this.connections = connections;
    }

    static SSLContext of(Supplier<SSLContext> current, CertifiedConnections connections) {
        return new SSLContext(
                new CurrentJdkContext(current, connections), current.get().getProvider(), "TLS") {};
    }

    private SSLEngine watched(SSLEngine engine) {
        connections.watch(engine);
        return engine;
    }

    @Override
    protected void engineInit(KeyManager[] keys, TrustManager[] trust, SecureRandom random) {
        throw new UnsupportedOperationException("the current context is initialized already");
    }

    @Override
    protected SSLSocketFactory engineGetSocketFactory() {
        return current.get().getSocketFactory();
    }

    @Override
    protected SSLServerSocketFactory engineGetServerSocketFactory() {
        return current.get().getServerSocketFactory();
    }

    @Override
    protected SSLEngine engineCreateSSLEngine() {
        return watched(current.get().createSSLEngine());
    }

    @Override
    protected SSLEngine engineCreateSSLEngine(String host, int port) {
        return watched(current.get().createSSLEngine(host, port));
    }

    @Override
    protected SSLSessionContext engineGetServerSessionContext() {
        return current.get().getServerSessionContext();
    }

    @Override
    protected SSLSessionContext engineGetClientSessionContext() {
        return current.get().getClientSessionContext();
    }
}
