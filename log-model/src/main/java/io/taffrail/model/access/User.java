// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * User with a password.
 *
 * @param verifiers at most one for each mechanism, in their order; none if the user does not exist
 */
public record User(String name, List<Verifier> verifiers) {
    private static final Pattern NAME = Pattern.compile("[!-~&&[^:=,*]]{1,128}");

    public User {
        verifiers = verifiers.stream().sorted(Comparator.comparing(Verifier::mechanism)).toList();
    }

    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    /**
     * Returns the name.
     *
     * @throws IllegalArgumentException if it is none. The message leaves it out, because it may be
     *     a whole token
     */
    public static String requireName(String text) {
        if (!isName(text)) {
            throw new IllegalArgumentException(
                    "a user's name has 1 to 128 printable ASCII characters, without spaces and any of : = , *");
        }
        return text;
    }

    /** Returns the principal of the user with this name. */
    public static NamePattern principalOf(String name) {
        return new NamePattern(NamePattern.TOKEN + name, false);
    }

    public Optional<Verifier> verifier(Mechanism mechanism) {
        return verifiers.stream().filter(each -> each.mechanism() == mechanism).findFirst();
    }

    /**
     * Returns the user after a change. Verifiers that were set together end together: if a tool of
     * Kafka replaces only the SCRAM-SHA-512 of `user create`, that password must not go on working
     * with SCRAM-SHA-256.
     */
    User after(UserChange change) {
        Map<Mechanism, Verifier> result = new EnumMap<>(Mechanism.class);
        Set<String> ended = new HashSet<>();
        for (Verifier present : verifiers) {
            Optional<Verifier> wanted = change.verifier(present.mechanism());
            if (wanted.filter(present::hasKeysOf).isPresent()) {
                result.put(present.mechanism(), present);
            } else if (wanted.isPresent() || change.removed().contains(present.mechanism())) {
                ended.add(present.secret());
            }
        }
        change.verifiers().forEach(wanted -> result.putIfAbsent(wanted.mechanism(), wanted));
        verifiers.stream()
                .filter(present -> !ended.contains(present.secret()))
                .forEach(present -> result.putIfAbsent(present.mechanism(), present));
        return new User(name, List.copyOf(result.values()));
    }
}
