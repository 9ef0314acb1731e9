// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Finder of a caller's identity. A token counts before a certificate, because the certificate may
 * be that of a proxy. Thread-safe.
 */
final class Authenticator implements AutoCloseable {
    private static final String BEARER = "Bearer ";
    private static final int WAITING_TOKENS = 1_000;

    private final SecurityConfig config;
    private final Clock clock;
    private final Optional<TokenVerifier> tokens;

    /** Two threads, so that one can wait for the issuer. */
    private final ExecutorService verifying =
            new ThreadPoolExecutor(
                    2,
                    2,
                    0,
                    TimeUnit.SECONDS,
                    new ArrayBlockingQueue<>(WAITING_TOKENS),
                    new ThreadFactoryBuilder().setNameFormat("tokens-%d").setDaemon(true).build());

    Authenticator(SecurityConfig config, Clock clock) throws IOException {
        this.config = config;
        this.clock = clock;
        this.tokens =
                config.tokens().isPresent()
                        ? Optional.of(new TokenVerifier(config.tokens().get(), clock))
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
                    : byToken(authorization);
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
            throw Caller.unknown("the client certificate expired at " + expiry);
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

    private CompletableFuture<Caller> byToken(String authorization) throws RefusedException {
        TokenVerifier verifier =
                tokens.orElseThrow(
                        () ->
                                Caller.unknown(
                                        "this node accepts no tokens, because jwt.issuer is not set"));
        if (!authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())) {
            throw Caller.unknown("the header authorization must be 'Bearer TOKEN'");
        }
        String token = authorization.substring(BEARER.length()).strip();
        Optional<Caller> known = verifier.known(token);
        if (known.isPresent()) {
            return CompletableFuture.completedFuture(known.get());
        }
        CompletableFuture<Caller> caller = new CompletableFuture<>();
        try {
            verifying.execute(() -> verify(verifier, token, caller));
        } catch (RejectedExecutionException e) {
            throw new RefusedException(
                    LogFailure.of(LogError.OVERLOADED, "too many tokens wait for their check"));
        }
        return caller;
    }

    private static void verify(
            TokenVerifier verifier, String token, CompletableFuture<Caller> caller) {
        try {
            Optional<Caller> meanwhile = verifier.known(token);
            caller.complete(meanwhile.isPresent() ? meanwhile.get() : verifier.verify(token));
        } catch (RefusedException e) {
            caller.completeExceptionally(e);
        }
    }

    @Override
    public void close() {
        verifying.shutdownNow();
    }
}
