// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.top;

import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.HealthProblem;
import io.taffrail.client.admin.TopicDescription;
import java.util.List;

/**
 * Holds the state of the cluster and its topics as one broker described it, for one refresh of
 * {@code taffrail top}.
 *
 * @param topics all topics, including internal ones, ordered by name
 */
record TopSnapshot(ClusterDescription cluster, List<HealthProblem> problems, List<Topic> topics) {
    TopSnapshot {
        topics = List.copyOf(topics);
    }

    /**
     * Topic with the progress of its replicas.
     *
     * @param nanos time of the answer, from {@link System#nanoTime}. Each topic has its own,
     *     because a snapshot of many topics takes a while.
     */
    record Topic(long nanos, TopicDescription description) {}
}
