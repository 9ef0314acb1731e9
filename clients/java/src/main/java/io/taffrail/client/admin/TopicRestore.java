// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.model.TopicPartition;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;

/**
 * Topic to restore from the cluster's object store. Immutable.
 *
 * @param tierId folder in the store, a UUID. Needed only if the store has several topics with this
 *     name
 * @param takeOver whether the cluster that wrote the objects is gone for good. This cluster then
 *     deletes them when they expire, or with the topic. Otherwise it only reads them
 * @param replicationFactor number of replicas of each partition, at least 1; empty for the former
 *     number, or the number of brokers if there are fewer
 * @param configs settings that replace those in the store, by name
 * @param validateOnly whether to check the request without restoring the topic
 * @param acceptLoss whether to go on although records will be lost: a partition's manifest or an
 *     object is missing, or the former cluster has uploaded more since this cluster restored the
 *     topic
 */
public record TopicRestore(
        String topic,
        Optional<String> tierId,
        boolean takeOver,
        OptionalInt replicationFactor,
        Map<String, String> configs,
        boolean validateOnly,
        boolean acceptLoss) {
    public TopicRestore {
        TopicPartition.requireTopicName(topic);
        configs = Collections.unmodifiableMap(new TreeMap<>(configs));
    }

    /** Returns a restore that keeps the stored settings, and only reads the old objects. */
    public static TopicRestore named(String topic) {
        return new TopicRestore(
                topic, Optional.empty(), false, OptionalInt.empty(), Map.of(), false, false);
    }

    public TopicRestore withTierId(String id) {
        return new TopicRestore(
                topic,
                Optional.of(id),
                takeOver,
                replicationFactor,
                configs,
                validateOnly,
                acceptLoss);
    }

    public TopicRestore withTakeOver(boolean value) {
        return new TopicRestore(
                topic, tierId, value, replicationFactor, configs, validateOnly, acceptLoss);
    }

    public TopicRestore withReplicationFactor(int factor) {
        return new TopicRestore(
                topic, tierId, takeOver, OptionalInt.of(factor), configs, validateOnly, acceptLoss);
    }

    /** Returns a copy whose settings are replaced by the given ones. */
    public TopicRestore withConfigs(Map<String, String> all) {
        return new TopicRestore(
                topic, tierId, takeOver, replicationFactor, all, validateOnly, acceptLoss);
    }

    /** Returns a copy with an additional setting. */
    public TopicRestore withConfig(String name, String value) {
        Map<String, String> more = new TreeMap<>(configs);
        more.put(name, value);
        return withConfigs(more);
    }

    public TopicRestore withValidateOnly(boolean value) {
        return new TopicRestore(
                topic, tierId, takeOver, replicationFactor, configs, value, acceptLoss);
    }

    public TopicRestore withAcceptLoss(boolean value) {
        return new TopicRestore(
                topic, tierId, takeOver, replicationFactor, configs, validateOnly, value);
    }
}
