// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Describes a change of one user: it sets, rotates or removes a password, or revokes the old one.
 * Setting the first password creates the user, and removing the last deletes it.
 *
 * @param removed mechanisms whose verifiers are removed before the others are set
 * @param mustBeNew whether the change is refused if the user exists with other verifiers
 * @param oldVerifiers old password after a rotation; if empty, the one that the rotation replaces
 */
public record UserChange(
        String name,
        List<ScramPasswordVerifier> verifiers,
        List<ScramVariant> removed,
        boolean mustBeNew,
        Kind kind,
        List<ScramPasswordVerifier> oldVerifiers) {
    /** Effect of a change on the passwords that the user had (U9). */
    public enum Kind {
        /** Sets or removes verifiers, and ends the old password. */
        REPLACE,
        /** Sets a password, beside which an old one works. */
        ROTATE,
        /** Ends only the old password. */
        REVOKE_OLD
    }

    public UserChange {
        name = User.requireName(name);
        verifiers = List.copyOf(verifiers);
        oldVerifiers = List.copyOf(oldVerifiers);
        removed = removed.stream().distinct().toList();
        if (repeatsAMechanism(verifiers) || repeatsAMechanism(oldVerifiers)) {
            throw new IllegalArgumentException(
                    "user " + name + " gets two verifiers of one mechanism");
        }
        if (kind != Kind.ROTATE && !oldVerifiers.isEmpty()) {
            throw new IllegalArgumentException(
                    "user " + name + " can get old verifiers only in a rotation");
        }
        if (kind != Kind.REPLACE && (!removed.isEmpty() || mustBeNew)) {
            throw new IllegalArgumentException(
                    "a rotation or revocation can neither remove mechanisms of user %s, nor demand that it is new"
                            .formatted(name));
        }
        if (kind == Kind.REVOKE_OLD && !verifiers.isEmpty()) {
            throw new IllegalArgumentException("a revocation cannot set verifiers of user " + name);
        }
        if (kind != Kind.REVOKE_OLD && verifiers.isEmpty() && removed.isEmpty()) {
            throw new IllegalArgumentException(
                    "the change of user " + name + " sets and removes nothing");
        }
    }

    /** Creates a change of the kind {@link Kind#REPLACE}. */
    public UserChange(
            String name,
            List<ScramPasswordVerifier> verifiers,
            List<ScramVariant> removed,
            boolean mustBeNew) {
        this(name, verifiers, removed, mustBeNew, Kind.REPLACE, List.of());
    }

    private static boolean repeatsAMechanism(List<ScramPasswordVerifier> verifiers) {
        return verifiers.stream().map(ScramPasswordVerifier::mechanism).distinct().count()
                < verifiers.size();
    }

    public static UserChange set(String name, List<ScramPasswordVerifier> verifiers) {
        return new UserChange(name, verifiers, List.of(), false);
    }

    /**
     * Returns the change that sets a password and an old one. Without old verifiers, none stays.
     */
    public static UserChange set(
            String name, List<ScramPasswordVerifier> verifiers, List<ScramPasswordVerifier> old) {
        return new UserChange(
                name, verifiers, List.of(), false, old.isEmpty() ? Kind.REPLACE : Kind.ROTATE, old);
    }

    /** Returns the change that sets a password, and keeps the present one as the old one. */
    public static UserChange rotate(String name, List<ScramPasswordVerifier> verifiers) {
        return new UserChange(name, verifiers, List.of(), false, Kind.ROTATE, List.of());
    }

    public static UserChange revokeOld(String name) {
        return new UserChange(name, List.of(), List.of(), false, Kind.REVOKE_OLD, List.of());
    }

    public static UserChange delete(String name) {
        return new UserChange(name, List.of(), List.of(ScramVariant.values()), false);
    }

    /** Returns this change after a function has changed the verifiers of each of its passwords. */
    public UserChange withEachPassword(UnaryOperator<List<ScramPasswordVerifier>> change) {
        return new UserChange(
                name,
                change.apply(verifiers),
                removed,
                mustBeNew,
                kind,
                change.apply(oldVerifiers));
    }

    Optional<ScramPasswordVerifier> verifier(ScramVariant mechanism) {
        return verifiers.stream().filter(each -> each.mechanism() == mechanism).findFirst();
    }
}
