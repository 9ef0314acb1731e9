// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.model.Clock;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Services of the broker that the follower's side of replication uses.
 *
 * @param follower identity of this broker
 * @param streams threads that never wait for the disk. Each stream uses one at a time
 * @param appenders threads that write to logs. Each replica uses one at a time
 * @param blocking threads that wait for the disk: for truncation, restarts and moves of the log
 *     start
 * @param timer runs short tasks that do not block
 * @param random varies the pauses between attempts to connect
 */
public record FetcherEnvironment(
        FollowerIdentity follower,
        LeaderChannels leaders,
        CatchUpThrottle throttle,
        Executor streams,
        Executor appenders,
        Executor blocking,
        ScheduledExecutorService timer,
        Clock clock,
        Random random) {}
