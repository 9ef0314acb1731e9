// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.session;

import java.util.Set;

/**
 * Names of the topics that Kafka's brokers fill themselves. They never exist for Kafka's clients
 * here: a monitor would read an empty one, and report that all is well.
 */
public final class InternalTopics {
    public static final String REASON =
            "the name is reserved for an internal topic of Kafka, which Taffrail does not have. Monitor groups with ListGroups and OffsetFetch, or with the metric taffrail_group_lag_records";

    private static final Set<String> NAMES =
            Set.of(
                    "__consumer_offsets",
                    "__transaction_state",
                    "__share_group_state",
                    "__cluster_metadata",
                    "__remote_log_metadata");

    private InternalTopics() {}

    public static boolean contains(String name) {
        return NAMES.contains(name);
    }
}
