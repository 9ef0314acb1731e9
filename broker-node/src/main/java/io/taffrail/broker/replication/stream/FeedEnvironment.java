// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.broker.replication.api.ReplicationSources;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.Clock;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Services of the broker that the leader's side of replication uses.
 *
 * @param readers threads that may wait for the disk
 * @param timer runs short tasks that do not block
 */
public record FeedEnvironment(
        int brokerId,
        ClusterView cluster,
        ReplicationSources sources,
        Executor readers,
        ScheduledExecutorService timer,
        Clock clock) {}
