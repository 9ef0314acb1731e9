// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.topic;

import io.taffrail.client.admin.TopicDescription;
import io.taffrail.model.config.TopicSetting;
import java.util.Optional;

/** Warning about more partitions for a compacted topic. Pure. */
public final class TableGrowth {
    private TableGrowth() {}

    /** Returns a warning if the topic is compacted and has fewer than {@code partitions}. */
    public static Optional<String> warning(TopicDescription topic, int partitions) {
        boolean isCompacted =
                topic.configs().stream()
                        .anyMatch(
                                each ->
                                        each.name().equals(TopicSetting.CLEANUP_POLICY.key())
                                                && each.value().contains("compact"));
        return isCompacted && partitions > topic.partitionCount()
                ? Optional.of(
                        "topic '%s' is compacted. With more partitions most keys move, and their old records are then never replaced or deleted. Copy such a topic to a new one instead"
                                .formatted(topic.topic()))
                : Optional.empty();
    }
}
