// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.PartitionDescription;
import io.taffrail.client.admin.TopicDescription;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Warning about more partitions for a compacted topic. For any thread that may block. */
public final class TableGrowth {
    private TableGrowth() {}

    /**
     * Asks the cluster. Returns a warning if the topic has records and fewer than {@code
     * partitions}, and is compacted after the change of its settings.
     */
    public static Optional<String> warning(
            Admin admin, String name, int partitions, Map<String, String> set, Set<String> unset) {
        TopicDescription topic = TaffrailClient.await(admin.describeTopic(name, true));
        boolean harms =
                partitions > topic.partitionCount()
                        && Keeping.of(topic.configs(), set, unset).compacts()
                        && topic.partitions().stream().anyMatch(TableGrowth::mayHaveRecords);
        return harms
                ? Optional.of(
                        "topic '%s' is compacted. With more partitions most keys move, and their old records are then never replaced or deleted. Copy such a topic to a new one instead"
                                .formatted(name))
                : Optional.empty();
    }

    private static boolean mayHaveRecords(PartitionDescription partition) {
        return partition
                .offsets()
                .map(ends -> ends.logStartOffset() < ends.logEndOffset())
                .orElse(true);
    }
}
