// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.netty.handler.ssl.SslContext;
import io.taffrail.api.transport.CurrentSslContext;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.api.transport.TlsIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Optional;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * Certificate of the node in whose process a gateway runs. The gateway shows it to clients, and
 * trusts no other server. It never shows it to the node. Thread-safe.
 */
final class NodeCertificate extends X509ExtendedTrustManager {
    private final Supplier<TlsIdentity> shown;
    private TlsIdentity inUse; // null before the first connection
    private SslContext listener;

    NodeCertificate(Supplier<TlsIdentity> shown) {
        this.shown = shown;
    }

    GatewayTls contexts() throws IOException {
        return new GatewayTls(
                Optional.of(new CurrentSslContext(this::listener)),
                Optional.of(TlsContexts.client(Optional.empty(), this)));
    }

    private synchronized SslContext listener() {
        TlsIdentity now = shown.get();
        if (!now.equals(inUse)) {
            try {
                listener = TlsContexts.serverOfOtherProtocols(now);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            inUse = now;
        }
        return listener;
    }

    /** Compares no host, because the certificate need not name the loopback address. */
    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        if (!Arrays.equals(chain[0].getEncoded(), shown.get().chain()[0].getEncoded())) {
            throw new CertificateException("the server is not this node");
        }
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        checkServerTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        checkServerTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        throw new CertificateException("the gateway accepts no client certificates");
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        checkClientTrusted(chain, type);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return new X509Certificate[0];
    }
}
