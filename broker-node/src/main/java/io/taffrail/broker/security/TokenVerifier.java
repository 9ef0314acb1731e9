// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.BadJWSException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.taffrail.broker.MemoryPlan;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.io.IOException;
import java.time.Duration;
import java.util.Date;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Verifies JSON Web Tokens against the issuer's public keys, on its own threads, and caches valid
 * ones for a minute. A token with an unknown signing key waits for the issuer without a thread, so
 * it delays no other token. Thread-safe.
 */
final class TokenVerifier implements AutoCloseable {

    private static final int ENTRY_BYTES = 300;

    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final JWSVerificationKeySelector<SecurityContext> selector;
    private final SecurityConfig.Tokens config;
    private final Clock clock;
    private final TokenIssuerKeys keys;
    private final Semaphore roomToWaitForKeys;
    private final ExecutorService verifying;

    /**
     * Valid tokens. They are checked again after a minute, because the issuer may have withdrawn
     * their key.
     */
    private final Cache<String, VerifiedToken> verified;

    TokenVerifier(SecurityConfig.Tokens config, Clock clock, MemoryPlan memory) throws IOException {
        this.config = config;
        this.clock = clock;
        this.roomToWaitForKeys = new Semaphore(memory.maxWaitingTokens());
        this.verifying =
                new ThreadPoolExecutor(
                        2,
                        2,
                        0,
                        TimeUnit.SECONDS,
                        new ArrayBlockingQueue<>(memory.maxWaitingTokens()),
                        new ThreadFactoryBuilder()
                                .setNameFormat("tokens-%d")
                                .setDaemon(true)
                                .build());
        this.verified =
                CacheBuilder.newBuilder()
                        .maximumWeight(memory.securityCacheBytes())
                        .weigher(TokenVerifier::heapBytes)
                        .expireAfterWrite(Duration.ofMinutes(1))
                        .build();
        this.keys = new TokenIssuerKeys(config, clock);
        Set<JWSAlgorithm> asymmetric = new HashSet<>(JWSAlgorithm.Family.RSA);
        asymmetric.addAll(JWSAlgorithm.Family.EC);
        selector =
                new JWSVerificationKeySelector<>(
                        asymmetric, (wanted, none) -> candidates(wanted.getMatcher()));
        processor.setJWSKeySelector(selector);
        processor.setJWSTypeVerifier(new DefaultJOSEObjectTypeVerifier<>(types()));
        processor.setJWTClaimsSetVerifier(
                new DefaultJWTClaimsVerifier<>(
                        config.audience(),
                        new JWTClaimsSet.Builder().issuer(config.issuer()).build(),
                        Set.of()) {
                    @Override
                    protected Date currentTime() {
                        return null; // leaves the times to VerifiedToken
                    }
                });
    }

    /**
     * Returns the keys that may have signed a token. The library would leave out each key that
     * lacks the header's x5t#S256, which is optional in a key (RFC 7517, 4.9).
     */
    private List<JWK> candidates(JWKMatcher header) {
        return new JWKSelector(
                        new JWKMatcher.Builder(header).x509CertSHA256Thumbprint(null).build())
                .select(keys.known());
    }

    /** Returns the types of RFC 7519, RFC 9068 and SPIFFE, and null for a token without a type. */
    private static Set<JOSEObjectType> types() {
        Set<JOSEObjectType> types = new HashSet<>();
        types.add(null);
        for (String type : List.of("jwt", "at+jwt", "jose")) {
            types.add(new JOSEObjectType(type));
            types.add(new JOSEObjectType("application/" + type));
        }
        return types;
    }

    private static int heapBytes(String token, VerifiedToken result) {
        return ENTRY_BYTES + token.length() + 2 * result.caller().principal().length();
    }

    /** Returns the result if the token was verified lately and has not expired. */
    Optional<VerifiedToken> known(String token) {
        return Optional.ofNullable(verified.getIfPresent(token))
                .filter(result ->
                        result.caller().expiresMs() > clock.wallMs()
                                && !result.caller().isKeyWithdrawn().getAsBoolean());
    }

    /** Verifies a token, or fails with a {@link RefusedException}. Does not block. */
    CompletableFuture<VerifiedToken> verify(String token) {
        CompletableFuture<VerifiedToken> result = new CompletableFuture<>();
        known(token)
                .ifPresentOrElse(
                        result::complete,
                        () -> checkLater(token, result, () -> awaitKeys(token, result)));
        return result;
    }

    private void awaitKeys(String token, CompletableFuture<VerifiedToken> result) {
        if (!roomToWaitForKeys.tryAcquire()) {
            result.completeExceptionally(withoutKey(false));
            return;
        }
        var _ =
                keys.refresh()
                        .thenAccept(upToDate -> {
                            roomToWaitForKeys.release();
                            checkLater(
                                    token,
                                    result,
                                    () -> result.completeExceptionally(withoutKey(upToDate)));
                        });
    }

    private static RefusedException withoutKey(boolean keysAreUpToDate) {
        return keysAreUpToDate
                ? CallerIdentity.unknown(
                        "the token is refused: no key of the issuer has signed it, or only a weak one, which the node's log names")
                : overloaded(
                        "this node does not know the key of the token, and cannot fetch the issuer's keys now");
    }

    private static RefusedException overloaded(String why) {
        return new RefusedException(LogFailure.of(LogError.OVERLOADED, why));
    }

    private void checkLater(
            String token, CompletableFuture<VerifiedToken> result, Runnable onUnknownKey) {
        try {
            verifying.execute(() -> {
                try {
                    check(token).ifPresentOrElse(result::complete, onUnknownKey);
                } catch (RefusedException e) {
                    result.completeExceptionally(e);
                }
            });
        } catch (RejectedExecutionException e) {
            result.completeExceptionally(overloaded("too many tokens wait for their check"));
        }
    }

    /** Checks a token with the known keys. Returns empty if it may have a newer key. */
    private Optional<VerifiedToken> check(String token) throws RefusedException {
        Optional<VerifiedToken> meanwhile = known(token);
        if (meanwhile.isPresent()) {
            return meanwhile;
        }
        try {
            SignedJWT signed = SignedJWT.parse(token);
            List<JWK> before = keys.known().getKeys();
            Optional<JWTClaimsSet> claims = claims(signed);
            if (claims.isEmpty()) {
                return Optional.empty();
            }
            String keyId = signed.getHeader().getKeyID();
            List<JWK> signers =
                    before.stream()
                            .filter(key -> keyId == null || keyId.equals(key.getKeyID()))
                            .toList();
            VerifiedToken result =
                    VerifiedToken.of(
                            claims.get(), config, clock.wallMs(), () -> keys.hasDropped(signers));
            verified.put(token, result);
            return Optional.of(result);
        } catch (BadJOSEException | JOSEException e) {
            throw CallerIdentity.unknown("the token is refused: " + e.getMessage());
        } catch (java.text.ParseException | RuntimeException e) {
            throw CallerIdentity.unknown("the token is no JSON Web Token with a signature");
        }
    }

    private Optional<JWTClaimsSet> claims(SignedJWT token) throws BadJOSEException, JOSEException {
        JWSHeader header = token.getHeader();
        if (selector.isAllowed(header.getAlgorithm())
                && selector.selectJWSKeys(header, null).isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(processor.process(token, null));
        } catch (BadJWSException wrongSignature) {
            if (header.getKeyID() == null) {
                return Optional.empty();
            }
            throw wrongSignature;
        }
    }

    boolean cannotFetchKeys() {
        return keys.isFailing();
    }

    void refreshOldKeys() {
        keys.refreshIfOld();
    }

    @Override
    public void close() {
        verifying.shutdownNow();
        keys.close();
    }
}
