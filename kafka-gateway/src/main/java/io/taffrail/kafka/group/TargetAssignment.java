// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import io.taffrail.model.group.Assignor;
import io.taffrail.model.group.BalancedAssignment;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Computes the target assignment of a {@code ConsumerGroup}: which member should have which
 * partition. It uses the assignor that most members ask for.
 */
final class TargetAssignment {
    private TargetAssignment() {}

    /** Returns the assignor that most members ask for. */
    static Assignor assignor(Collection<ConsumerMember> members) {
        long votes =
                members.stream()
                        .flatMap(member -> member.profile().assignor().stream())
                        .mapToLong(each -> each == Assignor.RANGE ? 1 : -1)
                        .sum();
        return votes > 0 ? Assignor.RANGE : Assignor.UNIFORM;
    }

    /**
     * Replaces the target of each member, and returns the number of partitions. Takes the most
     * partitions that any member has found in a topic, because they look at different times.
     */
    static int assign(Map<String, ConsumerMember> members) {
        Map<String, SortedSet<String>> readers = new LinkedHashMap<>();
        Map<UUID, KafkaTopicSubscription.Topic> topics = new TreeMap<>();
        Map<KafkaTopicSubscription.Partition, String> holders = new HashMap<>();
        for (ConsumerMember member : members.values()) {
            readers.put(
                    member.id(),
                    member.topics().stream()
                            .map(topic -> topic.id().toString())
                            .collect(Collectors.toCollection(TreeSet::new)));
            member.topics()
                    .forEach(topic ->
                            topics.merge(
                                    topic.id(),
                                    topic,
                                    (one, other) ->
                                            one.partitions() >= other.partitions() ? one : other));
            member.target.forEach(partition -> holders.put(partition, member.id()));
            member.target.clear();
        }
        List<BalancedAssignment.Item<KafkaTopicSubscription.Partition>> items = new ArrayList<>();
        for (KafkaTopicSubscription.Topic topic : topics.values()) {
            String id = topic.id().toString();
            for (int number = 0; number < topic.partitions(); number++) {
                KafkaTopicSubscription.Partition partition =
                        new KafkaTopicSubscription.Partition(topic.name(), topic.id(), number);
                items.add(
                        new BalancedAssignment.Item<>(
                                partition,
                                id,
                                number,
                                Optional.ofNullable(holders.get(partition))));
            }
        }
        Map<KafkaTopicSubscription.Partition, String> owners =
                BalancedAssignment.of(readers, items, assignor(members.values()));
        items.forEach(
                item -> members.get(owners.get(item.partition())).target.add(item.partition()));
        return items.size();
    }
}
