// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.List;
import java.util.Optional;

/**
 * Change of a user's password.
 *
 * @param removed mechanisms whose verifiers are removed before the others are set
 * @param mustBeNew whether the change is refused if the user exists with other verifiers
 */
public record UserChange(
        String name, List<Verifier> verifiers, List<Mechanism> removed, boolean mustBeNew) {
    public UserChange {
        name = User.requireName(name);
        verifiers = List.copyOf(verifiers);
        removed = removed.stream().distinct().toList();
        if (verifiers.stream().map(Verifier::mechanism).distinct().count() < verifiers.size()) {
            throw new IllegalArgumentException(
                    "user " + name + " gets two verifiers of one mechanism");
        }
        if (verifiers.isEmpty() && removed.isEmpty()) {
            throw new IllegalArgumentException(
                    "the change of user " + name + " sets and removes nothing");
        }
    }

    public static UserChange set(String name, List<Verifier> verifiers) {
        return new UserChange(name, verifiers, List.of(), false);
    }

    public static UserChange delete(String name) {
        return new UserChange(name, List.of(), List.of(Mechanism.values()), false);
    }

    Optional<Verifier> verifier(Mechanism mechanism) {
        return new User(name, verifiers).verifier(mechanism);
    }
}
