// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.cluster;

import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import java.util.Collections;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Topic without its partitions, which {@link TopicImage} has.
 *
 * @param configs settings of the topic itself, by name; for all others the cluster's defaults apply
 * @param replicationFactor number of replicas that each partition should have
 */
public record TopicEntry(
        TopicId topicId,
        String name,
        SortedMap<String, String> configs,
        PartitionerType partitioner,
        int replicationFactor) {
    /** Internal topic with the state of all consumer groups. Only brokers create it. */
    public static final String GROUPS = "__groups";

    /** Rule of {@link #isInternal}, for error messages. */
    public static final String RESERVED_NAMES =
            "__groups and names that begin with __taffrail are reserved";

    private static final String RESERVED_PREFIX = "__taffrail";

    public TopicEntry {
        TopicPartition.requireTopicName(name);
        configs = Collections.unmodifiableSortedMap(new TreeMap<>(configs));
    }

    /** Returns whether this is one of Taffrail's internal topics. */
    public boolean internal() {
        return isInternal(name);
    }

    /** Returns whether this name is reserved for internal topics. */
    public static boolean isInternal(String name) {
        return name.equals(GROUPS) || name.startsWith(RESERVED_PREFIX);
    }

    /** Returns a copy whose own settings are replaced by the given ones. */
    public TopicEntry withConfigs(Map<String, String> own) {
        return new TopicEntry(topicId, name, new TreeMap<>(own), partitioner, replicationFactor);
    }

    /** Returns a copy with another replication factor. */
    public TopicEntry withReplicationFactor(int factor) {
        return new TopicEntry(topicId, name, configs, partitioner, factor);
    }
}
