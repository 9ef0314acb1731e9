// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import java.util.List;

/**
 * Change of the {@link AccessPolicy}. Rules are removed before others are added. Repeating it has
 * no effect.
 */
public record AccessChange(List<AccessRule> added, List<AccessRule> removed, List<Quota> quotas) {
    public AccessChange {
        added = List.copyOf(added);
        removed = List.copyOf(removed);
        quotas = List.copyOf(quotas);
    }

    public static AccessChange add(AccessRule... rules) {
        return new AccessChange(List.of(rules), List.of(), List.of());
    }

    public static AccessChange remove(AccessRule... rules) {
        return new AccessChange(List.of(), List.of(rules), List.of());
    }

    public static AccessChange set(Quota quota) {
        return new AccessChange(List.of(), List.of(), List.of(quota));
    }
}
