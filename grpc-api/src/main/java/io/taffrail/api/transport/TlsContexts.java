// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api.transport;

import io.grpc.netty.GrpcSslContexts;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * Factories of TLS contexts. Those for Netty use BoringSSL if it runs on this machine, and
 * otherwise the JDK.
 */
public final class TlsContexts {
    /** Accepted versions of TLS. */
    public static final List<String> PROTOCOLS = List.of("TLSv1.3", "TLSv1.2");

    /** First byte of every TLS connection. HTTP/2 without TLS begins with a letter. */
    public static final byte HANDSHAKE = 22;

    /**
     * Protocol that a node offers beside HTTP/2 (ALPN), to be shown the other node's own
     * certificate. It is never selected, and proves nothing.
     */
    public static final String NODE_MARK = "taffrail/node";

    private static final char[] NO_PASSWORD = {};

    private TlsContexts() {}

    /** Returns trust in the CAs of a PEM file, or in those of the JDK if there is none. */
    public static X509TrustManager trust(Optional<Path> file) throws IOException {
        return trust(file.isPresent() ? SecretFile.certificates(Pem.read(file.get())) : List.of());
    }

    /** Returns trust in the CAs of a PEM text. */
    public static X509TrustManager trust(Pem authorities) throws IOException {
        return trust(SecretFile.certificates(authorities));
    }

    /** Returns trust in these CAs, or in those of the JDK if there are none. */
    public static X509TrustManager trust(List<X509Certificate> authorities) throws IOException {
        try {
            KeyStore store = null;
            if (!authorities.isEmpty()) {
                store = emptyStore();
                for (X509Certificate authority : authorities) {
                    store.setCertificateEntry("ca-" + store.size(), authority);
                }
            }
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(store);
            return (X509TrustManager) factory.getTrustManagers()[0];
        } catch (GeneralSecurityException e) {
            throw new SSLException(e);
        }
    }

    /**
     * Returns the context of a gRPC server. It asks for a client certificate, but also accepts
     * clients without one.
     */
    public static SslContext server(TlsIdentity own, TrustManager clients) throws SSLException {
        return build(
                SslContextBuilder.forServer(own.key(), own.chain())
                        .trustManager(clients)
                        .clientAuth(ClientAuth.OPTIONAL));
    }

    /**
     * Returns the context of a server that does not speak HTTP/2, and asks for no client
     * certificate.
     */
    public static SslContext serverOfOtherProtocols(TlsIdentity own) throws SSLException {
        return SslContextBuilder.forServer(own.key(), own.chain()).protocols(PROTOCOLS).build();
    }

    /** Returns the context of such a server that asks for a client certificate, but needs none. */
    public static SslContext serverOfOtherProtocols(TlsIdentity own, TrustManager clients)
            throws SSLException {
        return SslContextBuilder.forServer(own.key(), own.chain())
                .protocols(PROTOCOLS)
                .trustManager(clients)
                .clientAuth(ClientAuth.OPTIONAL)
                .build();
    }

    /** Returns the context of a gRPC client. */
    public static SslContext client(Optional<TlsIdentity> own, TrustManager servers)
            throws SSLException {
        SslContextBuilder builder = SslContextBuilder.forClient().trustManager(servers);
        own.ifPresent(identity -> builder.keyManager(identity.key(), identity.chain()));
        return build(builder);
    }

    /** Returns the context with which a node connects to the API of nodes. */
    public static SslContext peer(TlsIdentity own, TrustManager nodes) throws SSLException {
        return GrpcSslContexts.forClient()
                .trustManager(nodes)
                .keyManager(own.key(), own.chain())
                .protocols(PROTOCOLS)
                .applicationProtocolConfig(
                        new ApplicationProtocolConfig(
                                ApplicationProtocolConfig.Protocol.ALPN,
                                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                                "h2",
                                NODE_MARK))
                .build();
    }

    private static SslContext build(SslContextBuilder builder) throws SSLException {
        return GrpcSslContexts.configure(builder).protocols(PROTOCOLS).build();
    }

    /** Returns a context of the JDK, for both sides. */
    public static SSLContext jdk(Optional<TlsIdentity> own, TrustManager others)
            throws IOException {
        try {
            KeyStore store = emptyStore();
            if (own.isPresent()) {
                store.setKeyEntry("own", own.get().key(), NO_PASSWORD, own.get().chain());
            }
            KeyManagerFactory keys =
                    KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
            keys.init(store, NO_PASSWORD);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(keys.getKeyManagers(), new TrustManager[] {others}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new SSLException(e);
        }
    }

    /** Returns a store that stays in memory. PKCS #12 would spend time on encrypting the key. */
    private static KeyStore emptyStore() throws GeneralSecurityException, IOException {
        KeyStore store = KeyStore.getInstance("JKS");
        store.load(null, null);
        return store;
    }
}
