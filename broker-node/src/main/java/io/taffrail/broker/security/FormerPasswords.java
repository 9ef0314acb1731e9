// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.taffrail.model.Clock;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.ScramPasswordVerifier;
import io.taffrail.model.access.ScramVariant;
import io.taffrail.model.access.User;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Remembers the verifiers of each user's previous password, as far as this node has seen it change.
 * Programs that still have that password retry for ever, and must not use up the attempts of those
 * with the new one (U4). Thread-safe.
 */
final class FormerPasswords {
    /** Time for a deployment of the new password. */
    private static final Duration DEPLOYMENT = Duration.ofHours(1);

    private record Key(String user, ScramVariant mechanism) {}

    private record Former(List<ScramPasswordVerifier> verifiers, long endNanos) {}

    private final Clock clock;
    private final Cache<Key, Former> verifiers;
    private AccessPolicy seen = AccessPolicy.EMPTY; // guarded by this

    FormerPasswords(Clock clock, long maxEntries) {
        this.clock = clock;
        verifiers = CacheBuilder.newBuilder().maximumSize(maxEntries).build();
    }

    synchronized void observe(AccessPolicy policy) {
        if (policy.keepsUsersOf(seen)) {
            seen = policy;
            return;
        }
        for (User user : seen.users()) {
            Optional<User> present = policy.user(user.name());
            if (present.filter(user::equals).isEmpty()) {
                noteEnded(user, present.map(User::accepted).orElse(List.of()));
            }
        }
        seen = policy;
    }

    private void noteEnded(User before, List<ScramPasswordVerifier> kept) {
        for (ScramVariant mechanism : ScramVariant.values()) {
            List<ScramPasswordVerifier> ended =
                    before.accepted(mechanism).stream()
                            .filter(each -> !kept.contains(each))
                            .toList();
            if (!ended.isEmpty()) {
                verifiers.put(
                        new Key(before.name(), mechanism), new Former(ended, clock.nanoTime()));
            }
        }
    }

    List<ScramPasswordVerifier> of(String user, ScramVariant mechanism) {
        return find(user, mechanism).map(Former::verifiers).orElse(List.of());
    }

    boolean hasJustChanged(String user) {
        return Stream.of(ScramVariant.values())
                .flatMap(mechanism -> find(user, mechanism).stream())
                .anyMatch(former -> clock.nanoTime() - former.endNanos < DEPLOYMENT.toNanos());
    }

    private Optional<Former> find(String user, ScramVariant mechanism) {
        return Optional.ofNullable(verifiers.getIfPresent(new Key(user, mechanism)));
    }
}
