// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.base.Throwables;
import io.netty.handler.ssl.SslContext;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.api.transport.TlsIdentity;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.time.Instant;
import java.util.Optional;
import javax.net.ssl.SSLContext;
import javax.net.ssl.X509TrustManager;

/**
 * TLS contexts of a node, from one state of its files.
 *
 * @param api for the API port
 * @param peers for connections to the API ports of nodes
 * @param raft for both sides of Raft's connections
 * @param http for the HTTP port
 * @param expiry end of the certificate's validity
 */
record NodeTls(SslContext api, SslContext peers, SSLContext raft, SSLContext http, Instant expiry) {
    /**
     * Reads the files, and checks the certificate as the other nodes will. Raft would fail without
     * a word.
     */
    static NodeTls load(SecurityConfig config) throws IOException {
        TlsIdentity own = TlsIdentity.read(config.certificate(), config.key());
        X509TrustManager clients = TlsContexts.trust(Optional.of(config.ca()));
        NodeTrust nodes = new NodeTrust(clients, config);
        try {
            nodes.checkServerTrusted(own.chain(), "UNKNOWN");
            nodes.checkClientTrusted(own.chain(), "UNKNOWN");
        } catch (CertificateException e) {
            throw new IOException(
                    "other nodes would refuse %s: %s. It must be valid now, for servers and for clients, and come from a CA in %s"
                            .formatted(
                                    config.certificate(),
                                    Throwables.getRootCause(e).getMessage(),
                                    config.ca()),
                    e);
        }
        return new NodeTls(
                TlsContexts.server(own, clients),
                TlsContexts.client(Optional.of(own), nodes),
                TlsContexts.jdk(Optional.of(own), nodes),
                TlsContexts.jdk(Optional.of(own), clients),
                own.chain()[0].getNotAfter().toInstant());
    }
}
