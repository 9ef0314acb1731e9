// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.base.Ascii;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Permission;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;

/**
 * Holds the authenticated identity of a caller: its principal, and what limits how long that
 * identity is valid.
 *
 * @param expiresMs time at which its calls end
 * @param key present if it is a user with a password
 * @param isKeyWithdrawn whether the issuer has dropped a key that may have signed its token
 */
record CallerIdentity(
        String principal, long expiresMs, Optional<UserKey> key, BooleanSupplier isKeyWithdrawn) {
    /** Caller without TLS, while the node still accepts those. */
    static final CallerIdentity PLAINTEXT = new CallerIdentity("plaintext", Long.MAX_VALUE);

    /** Name in the audit log of a caller that has proved nothing. */
    static final String ANONYMOUS = "anonymous";

    /** Limit for a name in a refusal. No handler has checked its length yet. */
    private static final int NAME_CHARACTERS = 300;

    CallerIdentity(String principal, long expiresMs) {
        this(principal, expiresMs, Optional.empty());
    }

    CallerIdentity(String principal, long expiresMs, Optional<UserKey> key) {
        this(principal, expiresMs, key, () -> false);
    }

    /**
     * Returns false if its password has ended (U3), or if it has a JSON Web Token with the name of
     * a user (U7).
     */
    boolean isValidIn(AccessPolicy policy) {
        return key.isPresent()
                ? key.get().isValidIn(policy)
                : !principal.startsWith(NamePattern.TOKEN)
                        || policy.user(principal.substring(NamePattern.TOKEN.length())).isEmpty();
    }

    /** Returns the refusal of a caller that has proved nothing. */
    static RefusedException unknown(String why) {
        return new RefusedException(LogFailure.of(LogError.BAD_CREDENTIALS, why));
    }

    /** Returns the refusal for a missing permission. */
    LogFailure lacks(Permission needed) {
        Permission missing =
                new Permission(
                        needed.operation(),
                        needed.kind(),
                        Ascii.truncate(needed.name(), NAME_CHARACTERS, "..."));
        String part =
                switch (needed.part()) {
                    case MAIN -> "";
                    case SETTINGS -> " for its settings";
                    case TRANSACTIONS -> " for its transactions";
                };
        return LogFailure.of(
                        LogError.ACCESS_DENIED,
                        principal + " lacks the permission " + missing + part)
                .with("principal", principal)
                .with("permission", missing);
    }

    /** Returns one refusal for at least one missing permission. */
    LogFailure lacksAll(List<Permission> missing) {
        LogFailure first = lacks(missing.get(0));
        return missing.size() == 1
                ? first
                : LogFailure.of(
                        first.error(), first.message() + " and " + (missing.size() - 1) + " more");
    }
}
