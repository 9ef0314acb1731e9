// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.taffrail.broker.memory.MemoryPlan;
import io.taffrail.model.Clock;
import io.taffrail.model.RefusedException;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Finder of a caller's identity. A token counts before a certificate, because the certificate may
 * be that of a proxy. Thread-safe.
 */
final class Authenticator implements AutoCloseable {
    private static final String BEARER = "Bearer ";

    private final SecurityConfig config;
    private final Clock clock;
    private final Optional<TokenVerifier> tokens;

    Authenticator(SecurityConfig config, Clock clock, MemoryPlan memory) throws IOException {
        this.config = config;
        this.clock = clock;
        this.tokens =
                config.tokens().isPresent()
                        ? Optional.of(new TokenVerifier(config.tokens().get(), clock, memory))
                        : Optional.empty();
    }

    /**
     * Returns the caller, or fails with a {@link RefusedException}. Does not block.
     *
     * @param session null without TLS
     * @param authorization value of that header, or null
     */
    CompletableFuture<Caller> identify(SSLSession session, String authorization) {
        try {
            if (session == null) {
                if (!config.acceptsPlaintext()) {
                    throw Caller.unknown("this node serves only TLS");
                }
                return CompletableFuture.completedFuture(Caller.PLAINTEXT);
            }
            return authorization == null
                    ? CompletableFuture.completedFuture(byCertificate(session))
                    : byToken(session, authorization);
        } catch (RefusedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private Caller byCertificate(SSLSession session) throws RefusedException {
        X509Certificate certificate;
        try {
            certificate = (X509Certificate) session.getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException e) {
            throw Caller.unknown(
                    "the call has no token, and no client certificate from a CA that this node trusts");
        }
        Instant expiry = certificate.getNotAfter().toInstant();
        if (expiry.toEpochMilli() < clock.wallMs()) { // a resumed session is not checked by TLS
            throw Caller.unknown(
                    "the client certificate expired at "
                            + expiry
                            + "; its subject is "
                            + certificate.getSubjectX500Principal());
        }
        return new Caller(
                config.mapping()
                        .principalOf(certificate)
                        .orElseThrow(
                                () ->
                                        Caller.unknown(
                                                "no rule of security.certificate.mapping matches "
                                                        + certificate.getSubjectX500Principal())),
                Long.MAX_VALUE);
    }

    private CompletableFuture<Caller> byToken(SSLSession session, String authorization)
            throws RefusedException {
        TokenVerifier verifier =
                tokens.orElseThrow(
                        () ->
                                Caller.unknown(
                                        "this node accepts no tokens, because jwt.issuer is not set"));
        if (!authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            throw Caller.unknown("the header authorization must be 'Bearer TOKEN'");
        }
        String token = authorization.substring(BEARER.length()).strip();
        CompletableFuture<Caller> caller = new CompletableFuture<>();
        var unused =
                verifier.verify(token)
                        .whenComplete(
                                (verified, refusal) -> {
                                    if (refusal != null) {
                                        caller.completeExceptionally(refusal);
                                        return;
                                    }
                                    try {
                                        caller.complete(verified.callerOn(session));
                                    } catch (RefusedException e) {
                                        caller.completeExceptionally(e);
                                    }
                                });
        return caller;
    }

    boolean cannotFetchKeys() {
        return tokens.filter(TokenVerifier::cannotFetchKeys).isPresent();
    }

    /** Starts to fetch the issuer's keys if they are old. Call this regularly. */
    void refreshOldKeys() {
        tokens.ifPresent(TokenVerifier::refreshOldKeys);
    }

    @Override
    public void close() {
        tokens.ifPresent(TokenVerifier::close);
    }
}
