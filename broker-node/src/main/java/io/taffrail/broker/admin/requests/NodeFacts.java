// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.requests;

import io.taffrail.broker.security.SecurityConfig;
import io.taffrail.model.config.TopicDefaults;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Facts about a node and its configuration that services report.
 *
 * @param nodeId id of this broker
 * @param controllerIds node ids of the known controllers
 * @param topicDefaults the cluster's defaults for the settings of topics
 * @param maxRequestBytes maximum size of a request; the batches of every topic must be smaller
 */
public record NodeFacts(
        int nodeId,
        Supplier<List<Integer>> controllerIds,
        TopicDefaults topicDefaults,
        int maxRequestBytes,
        Optional<SecurityConfig> security,
        List<NodeSetting> settings) {
    private static final int REQUEST_OVERHEAD_BYTES = 4 << 10;

    /** Returns the maximum size of a batch that fits into a request with its other fields. */
    public int largestBatchBytes() {
        return maxRequestBytes - REQUEST_OVERHEAD_BYTES;
    }
}
