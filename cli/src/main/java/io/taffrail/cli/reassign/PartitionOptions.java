// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.reassign;

import io.taffrail.cli.topic.TopicName;
import io.taffrail.client.Admin;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import picocli.CommandLine.Option;

/** Options {@code --topic} and {@code --partition}, which select partitions. */
final class PartitionOptions {
    @Option(
            names = {"-t", "--topic"},
            paramLabel = "NAME",
            converter = TopicName.class,
            description = "Select only this topic.")
    private String topic;

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "P",
            split = ",",
            description =
                    "Select only these partitions of the topic: numbers from 0, separated by"
                            + " commas.")
    private List<Integer> partitions = List.of();

    /** Returns what is wrong with the options, or empty. */
    Optional<String> fault() {
        if (topic == null && !partitions.isEmpty()) {
            return Optional.of("--partition needs --topic");
        }
        return partitions.stream().anyMatch(partition -> partition < 0)
                ? Optional.of("--partition must not be negative")
                : Optional.empty();
    }

    /** Returns the topic, or empty for all topics. */
    Optional<String> topic() {
        return Optional.ofNullable(topic);
    }

    /**
     * Returns the partitions that {@code --partition} lists. An empty list means all partitions.
     */
    List<PartitionRef> named() {
        return partitions.stream().map(partition -> PartitionRef.of(topic, partition)).toList();
    }

    /** Returns a filter for the selected partitions. */
    Predicate<PartitionRef> filter() {
        return partition ->
                (topic == null || topic.equals(partition.topic()))
                        && (partitions.isEmpty() || partitions.contains(partition.partition()));
    }

    /** Returns all selected partitions. Requires {@code --topic}. */
    List<PartitionRef> expand(Admin admin) {
        if (!partitions.isEmpty()) {
            return named();
        }
        return TaffrailClient.await(admin.describeTopic(topic)).partitions().stream()
                .map(partition -> PartitionRef.of(topic, partition.partition()))
                .toList();
    }
}
