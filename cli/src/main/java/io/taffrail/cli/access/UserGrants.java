// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.access;

import io.taffrail.model.TopicPartition;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.PatternChecks;
import io.taffrail.model.access.User;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Lists what a user should be able to do, such as read topics or work on queues, and derives the
 * least access rules for that. Names of topics and groups may end with *.
 *
 * @param groups if empty, a reader gets the group that has its own name
 * @param queues queues for which it works
 */
public record UserGrants(
        List<String> read,
        List<String> write,
        List<String> groups,
        List<String> queues,
        List<String> transactionalIds,
        boolean isAdministrator) {
    /**
     * Returns the least rules for these jobs.
     *
     * @throws IllegalArgumentException if a name can match nothing
     */
    public List<AccessRule> rulesOf(String user, UnaryOperator<String> topicOfQueue) {
        String principal = User.principalOf(user).text();
        Set<AccessRule> rules = new LinkedHashSet<>();
        read.forEach(topic -> rules.add(AccessRule.parse(principal, "read", "topic:" + topic)));
        for (String group : groups.isEmpty() && !read.isEmpty() ? List.of(user) : groups) {
            rules.add(AccessRule.parse(principal, "read", "group:" + group));
        }
        write.forEach(topic -> rules.add(AccessRule.parse(principal, "write", "topic:" + topic)));
        transactionalIds.forEach(
                id -> rules.add(AccessRule.parse(principal, "write", "group:" + id)));
        for (String queue : queues) {
            TopicPartition.requireTopicName(queue);
            rules.add(AccessRule.parse(principal, "read", "topic:" + topicOfQueue.apply(queue)));
            rules.add(AccessRule.parse(principal, "read", "group:" + queue));
        }
        if (isAdministrator) {
            rules.add(AccessRule.parse(principal, "admin", "cluster"));
        }
        PatternChecks.requireMatchable(new AccessChange(List.copyOf(rules), List.of(), List.of()));
        return List.copyOf(rules);
    }
}
