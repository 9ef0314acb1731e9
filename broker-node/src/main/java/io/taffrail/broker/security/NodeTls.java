// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.base.Throwables;
import io.netty.handler.ssl.SslContext;
import io.taffrail.api.transport.TlsContexts;
import io.taffrail.api.transport.TlsIdentity;
import java.io.IOException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.X509TrustManager;

/**
 * Loads a node's certificates, checks that handshakes with them work, and holds the TLS contexts
 * for its API, Raft and HTTP connections. One instance reflects one state of the files.
 *
 * @param own certificate of the node
 * @param shown certificate that clients see
 * @param authorities trust in the CAs of tls.ca
 * @param api for clients at the API port
 * @param apiForNodes for nodes at the API port
 * @param peers for connections to the API ports of nodes
 * @param raft for both sides of Raft's connections
 * @param http for the HTTP port
 */
record NodeTls(
        TlsIdentity own,
        TlsIdentity shown,
        X509TrustManager authorities,
        SslContext api,
        SslContext apiForNodes,
        SslContext peers,
        SSLContext raft,
        SSLContext http) {
    /**
     * Reads the files, and checks the certificate as the other nodes will. Raft would fail without
     * a word.
     */
    static NodeTls load(SecurityConfig config) throws IOException {
        TlsIdentity own = TlsIdentity.read(config.certificate(), config.key());
        X509TrustManager clients =
                new AuditingCertificateTrust(TlsContexts.trust(Optional.of(config.ca())));
        NodeCertificateTrust nodes = new NodeCertificateTrust(clients, config);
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
        SslContext forNodes = TlsContexts.server(own, clients);
        SslContext peers = TlsContexts.peer(own, nodes);
        tryOut(own, peers, forNodes);
        Optional<SecurityConfig.ApiCertificate> second = config.api();
        TlsIdentity shown =
                second.isEmpty()
                        ? own
                        : TlsIdentity.read(second.get().certificate(), second.get().key());
        return new NodeTls(
                own,
                shown,
                clients,
                second.isEmpty() ? forNodes : forClients(shown, clients),
                forNodes,
                peers,
                TlsContexts.jdk(Optional.of(own), nodes),
                TlsContexts.jdk(Optional.of(own), clients));
    }

    /** Checks a certificate as a client will that trusts its CA, which this node may not know. */
    private static SslContext forClients(TlsIdentity shown, X509TrustManager clients)
            throws IOException {
        X509Certificate[] chain = shown.chain();
        shown.requireServerUsage();
        try {
            chain[0].checkValidity();
        } catch (CertificateException e) {
            throw new IOException(shown.file() + " is not valid now: " + e.getMessage(), e);
        }
        SslContext server = TlsContexts.server(shown, clients);
        X509TrustManager top = TlsContexts.trust(List.of(chain[chain.length - 1]));
        tryOut(shown, TlsContexts.client(Optional.empty(), top), server);
        return server;
    }

    private static void tryOut(TlsIdentity shown, SslContext client, SslContext server)
            throws IOException {
        try {
            TrialHandshake.run(client, server);
        } catch (SSLException e) {
            String failure =
                    "a TLS handshake with %s fails: %s"
                            .formatted(shown.file(), Throwables.getRootCause(e).getMessage());
            throw new IOException(shown.keyWarning().orElse(failure), e);
        }
    }

    /** Returns the time at which the first certificate of the two chains expires. */
    Instant expiry() {
        return Stream.of(own.chain(), shown.chain())
                .flatMap(Stream::of)
                .map(certificate -> certificate.getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    boolean expiresSoon(Instant now) {
        return Stream.of(own.chain(), shown.chain())
                .flatMap(Stream::of)
                .anyMatch(each ->
                        ExpiringCertificates.isSoon(
                                now,
                                each.getNotBefore().toInstant(),
                                each.getNotAfter().toInstant()));
    }

    Optional<String> keyWarning() {
        return own.keyWarning().or(shown::keyWarning);
    }
}
