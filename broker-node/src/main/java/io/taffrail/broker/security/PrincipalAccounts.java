// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.broker.state.metadata.NoMetadataError;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.PrincipalRights;
import io.taffrail.model.access.User;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/**
 * Caches the access rights and the {@link PrincipalThrottle} of each principal that uses this
 * broker, according to the broker's current metadata. Thread-safe.
 */
final class PrincipalAccounts {
    private static final int ACCOUNT_BYTES = 600;

    private final SecurityConfig config;
    private final Supplier<MetadataImage> metadata;
    private final AwaitedRestore restore;
    private final Clock clock;
    private final QuotaDelays delays;
    private final Cache<String, Account> accounts;

    /** State of one principal, and the latest policy under which it is known to hold. */
    record Account(
            AtomicReference<AccessPolicy> policy,
            PrincipalRights rights,
            PrincipalThrottle throttle) {}

    PrincipalAccounts(
            SecurityConfig config,
            Supplier<MetadataImage> metadata,
            AwaitedRestore restore,
            Clock clock,
            MeterRegistry registry,
            long cacheBytes) {
        this.restore = restore;
        this.config = config;
        this.metadata = metadata;
        this.clock = clock;
        this.accounts =
                CacheBuilder.newBuilder()
                        .maximumWeight(cacheBytes)
                        .weigher(PrincipalAccounts::heapBytes)
                        .expireAfterAccess(Duration.ofMinutes(10))
                        .build();
        this.delays = new QuotaDelays(registry);
    }

    private static int heapBytes(String principal, Account account) {
        return ACCOUNT_BYTES
                + 2 * principal.length()
                + 4 * (account.rights.rules().size() + account.rights.acls().size());
    }

    /** Removes the metrics of quotas that were removed. */
    void cleanMetrics() {
        if (!delays.isEmpty()) { // there is no metadata before the node serves calls
            delays.retain(image().access());
        }
    }

    MetadataImage image() {
        return metadata.get();
    }

    /** Returns a name that a refused caller gave, unless no user has it: it may be a password. */
    Optional<String> existingUser(String name) {
        return image().access().user(name).map(User::name);
    }

    /** Returns whether the caller may use the internal services. */
    boolean isNode(CallerIdentity caller) {
        return caller.equals(CallerIdentity.PLAINTEXT) || config.isNode(caller.principal());
    }

    /**
     * Returns why the rights of the caller are not known yet. A node that has just started has not
     * read the rules yet, nor the users, one of which may have the name of this caller's token
     * (U7).
     */
    Optional<LogFailure> doubtAbout(
            CallerIdentity caller, boolean makesChange, boolean needsRights) {
        MetadataImage image = image();
        if (!NoMetadataError.isIn(image)) {
            return restore.ofRules(image).filter(any -> needsRights && !isPrivileged(caller));
        }
        return isPrivileged(caller)
                        && !(makesChange && caller.principal().startsWith(NamePattern.TOKEN))
                ? Optional.empty()
                : Optional.of(
                        LogFailure.of(
                                LogError.LEADER_UNKNOWN,
                                "this node has just started, and has not read the access rules yet"));
    }

    private boolean isPrivileged(CallerIdentity caller) {
        return isNode(caller) || config.isPrivileged(caller.principal());
    }

    Account of(CallerIdentity caller) {
        Account known = accounts.getIfPresent(caller.principal());
        AccessPolicy policy = image().access();
        if (known == null || !policy.keepsRightsOf(caller.principal(), known.policy.get())) {
            return accounts.asMap()
                    .compute(caller.principal(), (principal, old) -> renew(caller, old));
        }
        known.policy.lazySet(policy);
        return known;
    }

    private Account renew(CallerIdentity caller, Account old) {
        AccessPolicy policy = image().access();
        PrincipalRights rights =
                isPrivileged(caller) ? PrincipalRights.ALL : policy.rightsOf(caller.principal());
        if (old != null && old.rights.equals(rights)) {
            return new Account(
                    new AtomicReference<>(policy),
                    old.rights,
                    old.throttle); // so its calls need no review
        }
        boolean sameQuota = old != null && old.rights.quota().equals(rights.quota());
        return new Account(
                new AtomicReference<>(policy),
                rights,
                sameQuota
                        ? old.throttle
                        : new PrincipalThrottle(caller.principal(), rights.quota(), clock, delays));
    }
}
