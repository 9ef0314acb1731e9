// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.connection.ArgumentChecks;
import io.taffrail.model.TopicPartition;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * Topic to create. Immutable.
 *
 * @param topic name of 1 to 190 characters out of {@code a-z A-Z 0-9 . _ -}
 * @param partitionCount number of partitions, at least 1; empty for the cluster's default
 * @param replicationFactor number of replicas of each partition, at least 1; empty for the
 *     cluster's default
 * @param configs settings by name, such as {@code retention.ms}; for all others the cluster's
 *     defaults apply
 * @param assignments broker ids for the replicas of each partition, in order of the partitions.
 *     Replaces {@code partitionCount} and {@code replicationFactor}.
 * @param validateOnly whether to check the request without creating the topic
 */
public record NewTopic(
        String topic,
        OptionalInt partitionCount,
        OptionalInt replicationFactor,
        Map<String, String> configs,
        List<List<Integer>> assignments,
        boolean validateOnly) {
    public NewTopic {
        TopicPartition.requireTopicName(topic);
        partitionCount.ifPresent(count -> ArgumentChecks.ofZero("partitionCount", count));
        replicationFactor.ifPresent(factor -> ArgumentChecks.ofZero("replicationFactor", factor));
        configs = new TreeMap<>(configs);
        assignments = assignments.stream().map(List::copyOf).toList();
    }

    /** Returns a topic with the cluster's defaults. */
    public static NewTopic named(String topic) {
        return new NewTopic(
                topic, OptionalInt.empty(), OptionalInt.empty(), Map.of(), List.of(), false);
    }

    public NewTopic withPartitionCount(int count) {
        return new NewTopic(
                topic,
                OptionalInt.of(count),
                replicationFactor,
                configs,
                assignments,
                validateOnly);
    }

    public NewTopic withReplicationFactor(int factor) {
        return new NewTopic(
                topic, partitionCount, OptionalInt.of(factor), configs, assignments, validateOnly);
    }

    /** Returns a copy whose settings are replaced by the given ones. */
    public NewTopic withConfigs(Map<String, String> all) {
        return new NewTopic(
                topic, partitionCount, replicationFactor, all, assignments, validateOnly);
    }

    /** Returns a copy with an additional setting. */
    public NewTopic withConfig(String name, String value) {
        Map<String, String> more = new TreeMap<>(configs);
        more.put(name, value);
        return withConfigs(more);
    }

    public NewTopic withAssignments(List<List<Integer>> brokerIds) {
        return new NewTopic(
                topic, partitionCount, replicationFactor, configs, brokerIds, validateOnly);
    }

    public NewTopic withValidateOnly(boolean value) {
        return new NewTopic(topic, partitionCount, replicationFactor, configs, assignments, value);
    }
}
