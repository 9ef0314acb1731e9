// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.base.Ascii;
import com.google.common.base.Throwables;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.Optional;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Wraps a TLS trust manager, and adds to each refusal a note on which certificate the client
 * showed, for the audit log. Thread-safe.
 */
final class AuditingCertificateTrust extends X509ExtendedTrustManager {
    private static final int NAME_CHARACTERS = 120;

    private final X509ExtendedTrustManager trust;

    AuditingCertificateTrust(X509TrustManager trust) {
        this.trust = (X509ExtendedTrustManager) trust;
    }

    private static final class Note extends Exception {
        private static final long serialVersionUID = 1;

        Note(String text) {
            super(text, null, false, false);
        }
    }

    /**
     * Returns what the certificate of a failed handshake says about itself. Nothing of it is
     * verified.
     */
    static Optional<String> refusedIn(Throwable failure) {
        return Throwables.getCausalChain(failure).stream()
                .flatMap(cause -> Stream.of(cause.getSuppressed()))
                .filter(Note.class::isInstance)
                .map(Throwable::getMessage)
                .findFirst();
    }

    private interface Check {
        void run() throws CertificateException;
    }

    private static void audit(X509Certificate[] chain, Check check) throws CertificateException {
        try {
            check.run();
        } catch (CertificateException e) {
            throw noted(e, chain[0]);
        }
    }

    /**
     * Adds the note without wrapping the exception, whose type chooses the TLS alert for the
     * client.
     */
    private static CertificateException noted(CertificateException refusal, X509Certificate shown) {
        refusal.addSuppressed(
                new Note(
                        "the certificate of %s (issuer %s, valid until %s)"
                                .formatted(
                                        Ascii.truncate(
                                                shown.getSubjectX500Principal().toString(),
                                                NAME_CHARACTERS,
                                                "..."),
                                        Ascii.truncate(
                                                shown.getIssuerX500Principal().toString(),
                                                NAME_CHARACTERS,
                                                "..."),
                                        shown.getNotAfter().toInstant())));
        return refusal;
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        audit(chain, () -> trust.checkClientTrusted(chain, type));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        audit(chain, () -> trust.checkClientTrusted(chain, type, socket));
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        audit(chain, () -> trust.checkClientTrusted(chain, type, engine));
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type)
            throws CertificateException {
        trust.checkServerTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
            throws CertificateException {
        trust.checkServerTrusted(chain, type, socket);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
            throws CertificateException {
        trust.checkServerTrusted(chain, type, engine);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return trust.getAcceptedIssuers();
    }
}
