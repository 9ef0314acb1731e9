// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.base.Throwables;
import io.taffrail.model.Clock;
import io.taffrail.model.RefusedException;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Arrays;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.X509TrustManager;

/**
 * Identifies a caller by its TLS client certificate (mTLS): maps the certificate to a principal,
 * and refuses one that is missing, expired or not trusted. Thread-safe.
 */
record ClientCertificates(
        SecurityConfig config, Supplier<X509TrustManager> authorities, Clock clock) {
    /** Returns the caller of a session whose handshake has checked the chain. */
    CallerIdentity ofVerified(SSLSession session) throws RefusedException {
        X509Certificate certificate =
                chainOf(
                        session,
                        "the call has no token, and no client certificate from a CA that this node trusts")[
                        0];
        Instant expiry = certificate.getNotAfter().toInstant();
        if (expiry.toEpochMilli() < clock.wallMs()) { // a resumed session is not checked by TLS
            throw CallerIdentity.unknown(
                    "the client certificate expired at "
                            + expiry
                            + "; its subject is "
                            + certificate.getSubjectX500Principal());
        }
        return new CallerIdentity(
                config.mapping()
                        .principalOf(certificate)
                        .orElseThrow(() ->
                                CallerIdentity.unknown(
                                        "no rule of security.certificate.mapping matches "
                                                + certificate.getSubjectX500Principal())),
                Long.MAX_VALUE);
    }

    /**
     * Returns the caller of a session at Kafka's port (U8). Its handshake accepts every chain, so
     * that a client with a password may have a certificate of another CA.
     */
    CallerIdentity ofKafkaClient(SSLSession session) throws RefusedException {
        X509Certificate[] chain = chainOf(session, "it has shown no client certificate");
        try {
            authorities.get().checkClientTrusted(chain, "UNKNOWN");
        } catch (CertificateException e) {
            throw CallerIdentity.unknown(
                    "the client certificate %s of the issuer %s is refused: %s"
                            .formatted(
                                    chain[0].getSubjectX500Principal(),
                                    chain[0].getIssuerX500Principal(),
                                    Throwables.getRootCause(e).getMessage()));
        }
        CallerIdentity caller = ofVerified(session);
        if (config.isNode(caller.principal())) {
            throw CallerIdentity.unknown(
                    caller.principal()
                            + " is in security.nodes, and Kafka's clients need a certificate of their own");
        }
        return caller;
    }

    private static X509Certificate[] chainOf(SSLSession session, String ifAbsent)
            throws RefusedException {
        try {
            Certificate[] chain = session.getPeerCertificates();
            return Arrays.copyOf(chain, chain.length, X509Certificate[].class);
        } catch (SSLPeerUnverifiedException e) {
            throw CallerIdentity.unknown(ifAbsent);
        }
    }
}
