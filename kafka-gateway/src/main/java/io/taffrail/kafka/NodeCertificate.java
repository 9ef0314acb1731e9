// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka;

import io.netty.handler.ssl.SslContext;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.api.transport.TlsIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.function.Supplier;
import javax.net.ssl.X509TrustManager;

/**
 * Supplies the TLS context for a Kafka listener inside a node. It uses the node's current
 * certificate, and builds a new context when that changes. Thread-safe.
 */
final class NodeCertificate implements Supplier<SslContext> {
    private final Supplier<TlsIdentity> shown;
    private final boolean asksForCertificate;
    private TlsIdentity inUse; // null before the first connection
    private SslContext context;

    NodeCertificate(Supplier<TlsIdentity> shown, boolean asksForCertificate) {
        this.shown = shown;
        this.asksForCertificate = asksForCertificate;
    }

    @Override
    public synchronized SslContext get() {
        TlsIdentity now = shown.get();
        if (!now.equals(inUse)) {
            try {
                context =
                        asksForCertificate
                                ? TlsContexts.serverOfOtherProtocols(now, new JudgedLater())
                                : TlsContexts.serverOfOtherProtocols(now);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            inUse = now;
        }
        return context;
    }

    /**
     * Accepts every client's chain, so the handshake proves only that the client has its key. The
     * node checks the chain before it counts as an identity (U8). A client that signs in with SASL
     * may show a certificate of another CA, as librdkafka does if it has one.
     */
    private static final class JudgedLater implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type)
                throws CertificateException {
            throw new CertificateException("a listener trusts no server");
        }

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
