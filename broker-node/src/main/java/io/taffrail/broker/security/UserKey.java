// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.ScramPasswordVerifier;
import io.taffrail.model.access.ScramVariant;
import io.taffrail.model.access.User;
import java.security.MessageDigest;
import java.util.List;
import java.util.Optional;

/**
 * Proof that a caller knows a user's password: SCRAM's client key. As a token, it also has the
 * verifier's secret, and any broker checks it with one hash (U2). Stolen metadata lacks the key,
 * and a guesser lacks the secret. Immutable.
 *
 * <pre>:key:NAME:MECHANISM:CLIENT_KEY:SECRET</pre>
 */
final class UserKey {
    /** No user's name is empty, and a JSON Web Token has no colon. */
    static final String PREFIX = ":key:";

    private final String user;
    private final ScramPasswordVerifier verifier;
    private final String clientKey;

    private UserKey(String user, ScramPasswordVerifier verifier, byte[] clientKey) {
        this.user = user;
        this.verifier = verifier;
        this.clientKey = ScramPasswordVerifier.text(clientKey);
    }

    static Optional<UserKey> ifAccepted(
            String user, ScramPasswordVerifier verifier, byte[] clientKey) {
        return Scram.accepts(verifier, clientKey) && !verifier.secret().isEmpty()
                ? Optional.of(new UserKey(user, verifier, clientKey))
                : Optional.empty();
    }

    /** Reads a token that begins with {@link #PREFIX}. Returns empty unless it is valid now. */
    static Optional<UserKey> ofToken(String token, AccessPolicy policy) {
        String[] parts = token.substring(PREFIX.length()).split(":", -1);
        if (parts.length != 4) {
            return Optional.empty();
        }
        try {
            byte[] clientKey = ScramPasswordVerifier.bytes(parts[2]);
            byte[] secret = ScramPasswordVerifier.bytes(parts[3]);
            return policy
                    .user(parts[0])
                    .flatMap(user -> ScramVariant.named(parts[1]).map(user::accepted))
                    .orElse(List.of())
                    .stream()
                    .filter(verifier ->
                            MessageDigest.isEqual(
                                    ScramPasswordVerifier.bytes(verifier.secret()), secret))
                    .flatMap(verifier -> ifAccepted(parts[0], verifier, clientKey).stream())
                    .findFirst();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    ScramPasswordVerifier verifier() {
        return verifier;
    }

    String token() {
        return PREFIX
                + String.join(
                        ":", user, verifier.mechanism().toString(), clientKey, verifier.secret());
    }

    CallerIdentity caller() {
        return new CallerIdentity(User.principalOf(user).text(), Long.MAX_VALUE, Optional.of(this));
    }

    /** Returns whether the user still has this password, perhaps as its old one. */
    boolean isValidIn(AccessPolicy policy) {
        return policy.user(user).filter(found -> found.accepted().contains(verifier)).isPresent();
    }
}
