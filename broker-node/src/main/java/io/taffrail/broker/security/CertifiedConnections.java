// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.collect.MapMaker;
import io.netty.channel.Channel;
import io.taffrail.broker.transport.connection.TransportMemory;
import java.security.GeneralSecurityException;
import java.security.cert.CertPathBuilder;
import java.security.cert.CertStore;
import java.security.cert.Certificate;
import java.security.cert.CollectionCertStoreParameters;
import java.security.cert.PKIXBuilderParameters;
import java.security.cert.TrustAnchor;
import java.security.cert.X509CertSelector;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Closes open TLS connections when the CA of the other side's certificate is removed from tls.ca
 * (U10). It tracks a node's connections in both directions and on all ports. Any thread may add
 * one, and one thread reviews them.
 */
final class CertifiedConnections {
    private static final Logger LOG = LoggerFactory.getLogger(CertifiedConnections.class);

    /** Cipher suite of an engine's session until its handshake has ended. */
    private static final String NO_HANDSHAKE = "SSL_NULL_WITH_NULL_NULL";

    private record Socket(SSLSession session, Runnable close) {}

    private static final class Check {
        /** Time for which the chain is checked, because its expiry ends no connection. */
        final Instant opened = Instant.now();

        /** Number of drops that the connection has survived. */
        int drops;
    }

    private final Map<Socket, Check> sockets = new ConcurrentHashMap<>();
    private final Map<SSLEngine, Check> engines = new MapMaker().weakKeys().makeMap();
    private List<X509Certificate> authorities;
    private int drops;

    CertifiedConnections(List<X509Certificate> authorities) {
        this.authorities = authorities;
    }

    /** Adds a connection after its handshake. Returns the task to run when it has closed. */
    Runnable watch(SSLSession session, Runnable close) {
        Socket socket = new Socket(session, close);
        sockets.put(socket, new Check());
        return () -> sockets.remove(socket);
    }

    /** Adds a connection after its handshake. */
    void watch(Channel channel, SSLSession session) {
        Runnable forget = watch(session, () -> TransportMemory.abort(channel));
        channel.closeFuture().addListener(closed -> forget.run());
    }

    /**
     * Adds a connection whose socket a library keeps to itself: Ratis's client, or the JDK's HTTP
     * server. A closed engine passes no more bytes, and the library closes the socket at its next
     * use.
     */
    void watch(SSLEngine engine) {
        engines.put(engine, new Check());
    }

    /**
     * Ends the connections that have lost their CA. Call this regularly, because a handshake that
     * began before a drop can end after it.
     */
    void review(List<X509Certificate> present) {
        if (!present.containsAll(authorities)) {
            drops++;
        }
        authorities = present;
        sockets.forEach((socket, check) -> {
            if (check.drops < drops && hasLostItsCa(socket.session, check)) {
                socket.close.run();
            }
        });
        engines.forEach((engine, check) -> {
            if (check.drops < drops && hasLostItsCa(engine.getSession(), check)) {
                close(engine);
            }
        });
    }

    private boolean hasLostItsCa(SSLSession session, Check check) {
        if (session.getCipherSuite().equals(NO_HANDSHAKE)) {
            return false;
        }
        check.drops = drops;
        List<Certificate> chain;
        try {
            chain = List.of(session.getPeerCertificates());
        } catch (SSLPeerUnverifiedException e) {
            return false; // a client with a password or a token
        }
        return !leadsTo(authorities, chain, check.opened);
    }

    /** Builds the path as a handshake does, because a chain may have further certificates. */
    private static boolean leadsTo(
            List<X509Certificate> authorities, List<Certificate> chain, Instant time) {
        X509Certificate own = (X509Certificate) chain.get(0);
        X509CertSelector target = new X509CertSelector();
        target.setCertificate(own);
        Set<TrustAnchor> anchors =
                authorities.stream()
                        .map(authority -> new TrustAnchor(authority, null))
                        .collect(Collectors.toSet());
        try {
            PKIXBuilderParameters path = new PKIXBuilderParameters(anchors, target);
            path.setRevocationEnabled(false);
            path.setDate(Date.from(time));
            path.addCertStore(
                    CertStore.getInstance("Collection", new CollectionCertStoreParameters(chain)));
            CertPathBuilder.getInstance("PKIX").build(path);
            return true;
        } catch (GeneralSecurityException e) {
            LOG.info(
                    "closing a connection with {}, whose issuer {} no longer leads to a CA of tls.ca",
                    own.getSubjectX500Principal(),
                    own.getIssuerX500Principal());
            return false;
        }
    }

    private static void close(SSLEngine engine) {
        engine.closeOutbound();
        try {
            engine.closeInbound();
        } catch (SSLException e) {
            // It is closed, and only complains that the other side has not agreed.
        }
    }
}
