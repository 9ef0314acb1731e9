// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.records.trace.RequestTraces;
import io.taffrail.broker.replication.api.PartitionLocator;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.Clock;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Services of the broker that reads use.
 *
 * @param forwarding passes requests to other leaders
 * @param readers threads that may wait for the disk, decompress and encode
 * @param timer runs short tasks that do not block
 */
public record FetchEnvironment(
        int brokerId,
        PartitionLocator partitions,
        RequestForwarder forwarding,
        ClusterView cluster,
        Executor readers,
        ScheduledExecutorService timer,
        Clock clock,
        RequestTraces traces,
        MemoryPlan memory) {}
