// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.broker.transport.stream.ReceiveBuffers;
import io.taffrail.model.Clock;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;

/**
 * Services of the broker that the follower's side of replication uses.
 *
 * @param follower identity of this broker
 * @param buffers memory for entries that wait for their write
 * @param loops threads that never wait for the disk. Each stream and its socket stay on one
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
        ReceiveBuffers buffers,
        List<Executor> loops,
        Executor appenders,
        Executor blocking,
        ScheduledExecutorService timer,
        Clock clock,
        Random random) {
    /** Returns the thread of a stream. A leader's two streams get different ones. */
    Executor loopOf(int leaderId, ReplicationTrafficClass traffic) {
        return loops.get(
                Math.floorMod(
                        leaderId + (traffic == ReplicationTrafficClass.IN_SYNC ? 0 : 1),
                        loops.size()));
    }
}
