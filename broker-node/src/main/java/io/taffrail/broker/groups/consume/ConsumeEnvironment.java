// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.consume;

import io.taffrail.broker.coordinator.GroupAccess;
import io.taffrail.broker.records.fetch.FetchMethods;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.Clock;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Services of the broker that Consume uses.
 *
 * @param fallback runs the stream's tasks if no event loop does
 * @param timer runs short tasks that do not block
 */
public record ConsumeEnvironment(
        GroupAccess groups,
        FetchMethods fetch,
        ClusterView cluster,
        LeaderReachability reachability,
        Executor fallback,
        ScheduledExecutorService timer,
        Clock clock) {}
