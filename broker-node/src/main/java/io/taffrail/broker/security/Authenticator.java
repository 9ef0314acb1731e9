// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.ServerCall;
import io.taffrail.broker.MemoryPlan;
import io.taffrail.model.Clock;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.AccessPolicy;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import javax.net.ssl.SSLSession;

/**
 * Identifies the caller of an RPC by its password, JSON Web Token or client certificate. A token
 * takes precedence over a certificate, because the certificate may be that of a proxy. Thread-safe.
 */
final class Authenticator implements AutoCloseable {
    private static final String BEARER = "Bearer ";

    /**
     * Other end of a call.
     *
     * @param session null without TLS
     * @param isKafka whether it is a client of this node's Kafka port. Its listener then decides
     *     whether a token needs TLS, and TLS has not checked its certificate
     */
    record Peer(SSLSession session, InetAddress address, boolean isKafka) {
        static Peer of(ServerCall<?, ?> call) {
            Attributes attributes = call.getAttributes();
            return new Peer(
                    attributes.get(Grpc.TRANSPORT_ATTR_SSL_SESSION),
                    ((InetSocketAddress) attributes.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR))
                            .getAddress(),
                    attributes.get(ConnectionThrottle.KEY).isLocal());
        }

        boolean maySendSecrets() {
            return session != null || isKafka;
        }
    }

    private final SecurityConfig config;
    private final ClientCertificates certificates;
    private final PasswordVerifier passwords;
    private final Supplier<AccessPolicy> policy;
    private final Optional<TokenVerifier> tokens;

    Authenticator(
            SecurityConfig config,
            ClientCertificates certificates,
            PasswordVerifier passwords,
            Supplier<AccessPolicy> policy,
            Clock clock,
            MemoryPlan memory)
            throws IOException {
        this.config = config;
        this.certificates = certificates;
        this.passwords = passwords;
        this.policy = policy;
        this.tokens =
                config.tokens().isPresent()
                        ? Optional.of(new TokenVerifier(config.tokens().get(), clock, memory))
                        : Optional.empty();
    }

    /**
     * Returns the caller, or fails with a {@link RefusedException}. Does not block.
     *
     * @param authorization value of that header, or null
     */
    CompletableFuture<CallerIdentity> identify(Peer peer, String authorization) {
        try {
            if (authorization != null && peer.maySendSecrets()) {
                return byToken(
                        peer,
                        tokenIn(authorization)
                                .orElseThrow(() ->
                                        CallerIdentity.unknown(
                                                "the header authorization must be 'Bearer TOKEN'")));
            }
            if (peer.session != null) {
                return completedFuture(
                        peer.isKafka
                                ? certificates.ofKafkaClient(peer.session)
                                : certificates.ofVerified(peer.session));
            }
            if (!config.acceptsPlaintext()) {
                throw CallerIdentity.unknown("this node serves only TLS");
            }
            return completedFuture(CallerIdentity.PLAINTEXT);
        } catch (RefusedException e) {
            return failedFuture(e);
        }
    }

    private static Optional<String> tokenIn(String authorization) {
        return authorization != null
                        && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())
                ? Optional.of(authorization.substring(BEARER.length()).strip())
                : Optional.empty();
    }

    /** Returns the name that a header claims, or an empty text. It may be a mistyped password. */
    static String claimedName(String authorization) {
        return tokenIn(authorization).map(Authenticator::nameInToken).orElse("");
    }

    static String nameInToken(String token) {
        String rest =
                token.startsWith(UserKey.PREFIX) ? token.substring(UserKey.PREFIX.length()) : token;
        return rest.substring(0, Math.max(0, rest.indexOf(':')));
    }

    /** Returns the caller of a user's key, a name with a password, or a JSON Web Token. */
    CompletableFuture<CallerIdentity> byToken(Peer peer, String token) throws RefusedException {
        if (token.startsWith(UserKey.PREFIX)) {
            return completedFuture(passwords.checkKey(token).caller());
        }
        int colon = token.indexOf(':');
        if (colon >= 0) {
            return passwords
                    .check(token.substring(0, colon), token.substring(colon + 1), peer.address)
                    .thenApply(UserKey::caller);
        }
        return tokens.orElseThrow(() ->
                        CallerIdentity.unknown(
                                "the token is not NAME:PASSWORD, and this node accepts no other tokens, because jwt.issuer is not set"))
                .verify(token)
                .thenCompose(verified -> callerOf(verified, peer));
    }

    private CompletableFuture<CallerIdentity> callerOf(VerifiedToken token, Peer peer) {
        try {
            CallerIdentity caller = token.callerOn(peer.session);
            if (!caller.isValidIn(policy.get())) {
                throw CallerIdentity.unknown(
                        caller.principal()
                                + " is a user with a password, so a JSON Web Token cannot have this name");
            }
            return completedFuture(caller);
        } catch (RefusedException e) {
            return failedFuture(e);
        }
    }

    boolean cannotFetchKeys() {
        return tokens.filter(TokenVerifier::cannotFetchKeys).isPresent();
    }

    /**
     * Notes changed passwords, and starts to fetch the issuer's keys if they are old. Call this
     * regularly.
     */
    void review() {
        passwords.review();
        tokens.ifPresent(TokenVerifier::refreshOldKeys);
    }

    @Override
    public void close() {
        tokens.ifPresent(TokenVerifier::close);
        passwords.close();
    }
}
