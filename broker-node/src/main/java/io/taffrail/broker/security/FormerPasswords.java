// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.taffrail.model.Clock;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.Mechanism;
import io.taffrail.model.access.User;
import io.taffrail.model.access.Verifier;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Verifier that each user had before its last change, as far as this node has seen. Programs that
 * still have that password retry for ever, and must not use up the attempts of those with the new
 * one (U4). Thread-safe.
 */
final class FormerPasswords {
    /** Time for a deployment of the new password. */
    private static final Duration DEPLOYMENT = Duration.ofHours(1);

    private record Key(String user, Mechanism mechanism) {}

    private record Former(Verifier verifier, long endNanos) {}

    private final Clock clock;
    private final Cache<Key, Former> verifiers;
    private AccessPolicy seen = AccessPolicy.EMPTY; // guarded by this

    FormerPasswords(Clock clock, long maxVerifiers) {
        this.clock = clock;
        verifiers = CacheBuilder.newBuilder().maximumSize(maxVerifiers).build();
    }

    @SuppressWarnings("ReferenceEquality") // the policy is the same object until it changes
    synchronized void observe(AccessPolicy policy) {
        if (policy == seen) {
            return;
        }
        for (User user : seen.users()) {
            List<Verifier> present =
                    policy.user(user.name()).map(User::verifiers).orElse(List.of());
            user.verifiers().stream()
                    .filter(each -> !present.contains(each))
                    .forEach(
                            each ->
                                    verifiers.put(
                                            new Key(user.name(), each.mechanism()),
                                            new Former(each, clock.nanoTime())));
        }
        seen = policy;
    }

    Optional<Verifier> of(String user, Mechanism mechanism) {
        return find(user, mechanism).map(Former::verifier);
    }

    boolean hasJustChanged(String user) {
        return Stream.of(Mechanism.values())
                .flatMap(mechanism -> find(user, mechanism).stream())
                .anyMatch(former -> clock.nanoTime() - former.endNanos < DEPLOYMENT.toNanos());
    }

    private Optional<Former> find(String user, Mechanism mechanism) {
        return Optional.ofNullable(verifiers.getIfPresent(new Key(user, mechanism)));
    }
}
