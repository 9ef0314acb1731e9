// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.Collection;
import java.util.Comparator;
import org.pcollections.PSortedMap;
import org.pcollections.PSortedSet;
import org.pcollections.TreePMap;
import org.pcollections.TreePSet;

/** All rules and quotas of a cluster. Immutable. */
public final class AccessPolicy {
    /** Policy of a new cluster, which allows nothing. */
    public static final AccessPolicy EMPTY = new AccessPolicy(TreePSet.empty(), TreePMap.empty());

    /** Maximum number of rules and quotas together. */
    public static final int MAX_SIZE = 20_000;

    private final PSortedSet<AccessRule> rules;
    private final PSortedMap<NamePattern, Quota> quotas;

    private AccessPolicy(PSortedSet<AccessRule> rules, PSortedMap<NamePattern, Quota> quotas) {
        this.rules = rules;
        this.quotas = quotas;
    }

    /** Returns the rules, ordered by principal. */
    public Collection<AccessRule> rules() {
        return rules;
    }

    /** Returns the quotas, ordered by principal. */
    public Collection<Quota> quotas() {
        return quotas.values();
    }

    public AccessPolicy apply(AccessChange change) {
        PSortedMap<NamePattern, Quota> changed = quotas;
        for (Quota quota : change.quotas()) {
            changed =
                    quota.equals(Quota.none(quota.principal()))
                            ? changed.minus(quota.principal())
                            : changed.plus(quota.principal(), quota);
        }
        return new AccessPolicy(rules.minusAll(change.removed()).plusAll(change.added()), changed);
    }

    /**
     * Returns the part that concerns one principal. Walks the whole policy, so callers keep the
     * result.
     */
    public Rights rightsOf(String principal) {
        return new Rights(
                rules.stream().filter(rule -> rule.principal().matches(principal)).toList(),
                quotas().stream()
                        .filter(quota -> quota.principal().matches(principal))
                        .max(Comparator.comparing(Quota::principal))
                        .orElse(Rights.ALL.quota()));
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof AccessPolicy that
                && rules.equals(that.rules)
                && quotas.equals(that.quotas);
    }

    @Override
    public int hashCode() {
        return rules.hashCode();
    }
}
