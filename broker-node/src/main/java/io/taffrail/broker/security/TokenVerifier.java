// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.base.Strings;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.NamePattern;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/** Check of JSON Web Tokens: signature, issuer, audience and times. Thread-safe. */
final class TokenVerifier {
    private static final int CACHED_CHARACTERS = 16 << 20;

    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final Clock clock;

    /**
     * Valid tokens. They are checked again after a minute, because the issuer may have withdrawn
     * their key.
     */
    private final Cache<String, Caller> verified =
            CacheBuilder.newBuilder()
                    .maximumWeight(CACHED_CHARACTERS)
                    .weigher((String token, Caller caller) -> token.length())
                    .expireAfterWrite(Duration.ofMinutes(1))
                    .build();

    TokenVerifier(SecurityConfig.Tokens config, Clock clock) throws IOException {
        this.clock = clock;
        Set<JWSAlgorithm> asymmetric = new HashSet<>(JWSAlgorithm.Family.RSA);
        asymmetric.addAll(JWSAlgorithm.Family.EC);
        processor.setJWSKeySelector(
                new JWSVerificationKeySelector<>(asymmetric, IssuerKeys.of(config)));
        processor.setJWSTypeVerifier(
                new DefaultJOSEObjectTypeVerifier<>(
                        JOSEObjectType.JWT, new JOSEObjectType("at+jwt"), null));
        processor.setJWTClaimsSetVerifier(
                new DefaultJWTClaimsVerifier<>(
                        config.audience(),
                        new JWTClaimsSet.Builder().issuer(config.issuer()).build(),
                        Set.of("sub", "exp")));
    }

    /** Returns the caller if the token was verified lately and has not expired. Does not block. */
    Optional<Caller> known(String token) {
        return Optional.ofNullable(verified.getIfPresent(token))
                .filter(caller -> caller.expiresMs() > clock.wallMs());
    }

    /** Verifies a token. May block while it fetches keys. */
    Caller verify(String token) throws RefusedException {
        JWTClaimsSet claims = claims(token);
        if (claims.getExpirationTime() == null || Strings.isNullOrEmpty(claims.getSubject())) {
            throw Caller.unknown("the token needs the claims sub and exp");
        }
        Instant expiry = claims.getExpirationTime().toInstant();
        if (expiry.toEpochMilli() <= clock.wallMs()) { // the library allows a minute more
            throw Caller.unknown("the token expired at " + expiry);
        }
        Caller caller = new Caller(NamePattern.TOKEN + claims.getSubject(), expiry.toEpochMilli());
        verified.put(token, caller);
        return caller;
    }

    private JWTClaimsSet claims(String token) throws RefusedException {
        try {
            return processor.process(token, null);
        } catch (KeySourceException e) {
            throw new RefusedException(
                    LogFailure.of(
                            LogError.OVERLOADED,
                            "this node does not know the key of the token, and cannot fetch the issuer's keys now"));
        } catch (BadJOSEException | JOSEException e) {
            throw Caller.unknown("the token is refused: " + e.getMessage());
        } catch (java.text.ParseException | RuntimeException e) {
            throw Caller.unknown("the token is no JSON Web Token");
        }
    }
}
