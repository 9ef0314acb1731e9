// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.access;

import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GroupIds;
import java.util.List;

/**
 * Refuses a new rule, ACL or quota whose pattern can match no principal, topic or group.
 * Constructors and controllers must not make these checks, because stored rules must still load,
 * and the controllers' log must give the same decisions when it is replayed.
 */
public final class PatternChecks {
    private PatternChecks() {}

    /** Throws {@link IllegalArgumentException} if the change adds something that cannot match. */
    public static void requireMatchable(AccessChange change) {
        for (AccessRule rule : change.added()) {
            requirePrincipal(rule.principal());
            requireResource(rule);
        }
        for (KafkaAcl acl : change.addedAcls()) {
            requirePrincipal(acl.principal());
            acl.rule().ifPresent(PatternChecks::requireResource);
        }
        for (Quota quota : change.quotas()) {
            if (!quota.equals(Quota.none(quota.principal()))) {
                requirePrincipal(quota.principal());
            }
        }
    }

    private static void requirePrincipal(NamePattern principal) {
        if (!principal.prefix()
                && List.of(NamePattern.CERTIFICATE, NamePattern.TOKEN).contains(principal.text())) {
            throw new IllegalArgumentException(
                    "no principal can match '" + principal + "': add a name, or * for all");
        }
    }

    private static void requireResource(AccessRule rule) {
        NamePattern name = rule.name();
        if (name.prefix() && List.of("", ".", "..").contains(name.text())) {
            return; // not names of topics, but beginnings of some
        }
        try {
            if (rule.kind() == ResourceKind.TOPIC) {
                TopicPartition.requireTopicName(name.text());
            } else {
                GroupIds.require(name.text());
            }
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "nothing can match '%s': %s. A rule has one name or prefix"
                            .formatted(rule.resource(), e.getMessage()),
                    e);
        }
    }
}
