// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.hash.Hashing;
import com.nimbusds.jose.util.Base64URL;
import com.nimbusds.jwt.JWTClaimsSet;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.NamePattern;
import java.security.cert.CertificateEncodingException;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Holds the caller that a valid JSON Web Token identifies. It also checks the token's claims for
 * the principal, the time of validity and the client certificate.
 *
 * @param certificateHash hash of the client certificate that the token is bound to (RFC 8705, 3.1)
 */
record VerifiedToken(CallerIdentity caller, Optional<String> certificateHash) {
    /** Least tolerance for the claim nbf, because a token is often used in its first second. */
    private static final long EARLY_MS = 60_000;

    /** Checks the claims of a token whose signature, issuer and audience are right. */
    static VerifiedToken of(
            JWTClaimsSet claims,
            SecurityConfig.Tokens config,
            long nowMs,
            BooleanSupplier isKeyWithdrawn)
            throws RefusedException {
        return new VerifiedToken(
                new CallerIdentity(
                        principal(claims, config.principalClaim()),
                        expiresMs(claims, config.clockSkew().toMillis(), nowMs),
                        Optional.empty(),
                        isKeyWithdrawn),
                certificateHash(claims.getClaim("cnf")));
    }

    private static String principal(JWTClaimsSet claims, String claim) throws RefusedException {
        if (!(claims.getClaim(claim) instanceof String name) || name.isEmpty()) {
            throw CallerIdentity.unknown("the token needs a text in the claim " + claim);
        }
        if (claim.equals("email")
                && String.valueOf(claims.getClaim("email_verified")).equals("false")) {
            throw CallerIdentity.unknown(
                    "the issuer has not verified the email address in the token");
        }
        return NamePattern.TOKEN + name;
    }

    private static long expiresMs(JWTClaimsSet claims, long skewMs, long nowMs)
            throws RefusedException {
        if (claims.getExpirationTime() == null) {
            throw CallerIdentity.unknown("the token needs the claim exp");
        }
        Instant expiry = claims.getExpirationTime().toInstant();
        if (expiry.toEpochMilli() + skewMs <= nowMs) {
            throw new RefusedException(
                    LogFailure.of(LogError.BAD_CREDENTIALS, "the token expired at " + expiry)
                            .with("token_expired_at", expiry));
        }
        Instant start =
                claims.getNotBeforeTime() == null
                        ? Instant.EPOCH
                        : claims.getNotBeforeTime().toInstant();
        if (start.toEpochMilli() > nowMs + Math.max(skewMs, EARLY_MS)) {
            throw CallerIdentity.unknown("the token is not valid before " + start);
        }
        return expiry.toEpochMilli() + skewMs;
    }

    private static Optional<String> certificateHash(Object confirmation) throws RefusedException {
        if (confirmation == null) {
            return Optional.empty();
        }
        if (confirmation instanceof Map<?, ?> methods
                && methods.get("x5t#S256") instanceof String hash) {
            return Optional.of(hash);
        }
        throw CallerIdentity.unknown(
                "the token is bound to a key, but this node can check only x5t#S256 in the claim cnf");
    }

    /**
     * Returns the caller, if the token may be used with this session, which is null without TLS.
     */
    CallerIdentity callerOn(SSLSession session) throws RefusedException {
        if (certificateHash.isPresent()
                && (session == null || !certificateHash.equals(hashOfPeer(session)))) {
            throw CallerIdentity.unknown(
                    "the token is bound to a client certificate that this connection does not have");
        }
        return caller;
    }

    private static Optional<String> hashOfPeer(SSLSession session) {
        try {
            byte[] certificate = session.getPeerCertificates()[0].getEncoded();
            return Optional.of(
                    Base64URL.encode(Hashing.sha256().hashBytes(certificate).asBytes()).toString());
        } catch (SSLPeerUnverifiedException | CertificateEncodingException e) {
            return Optional.empty();
        }
    }
}
