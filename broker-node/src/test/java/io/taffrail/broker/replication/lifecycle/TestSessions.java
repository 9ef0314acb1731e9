// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import io.taffrail.broker.ClusterClock;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.metadata.ClusterState;
import io.taffrail.broker.state.metadata.ControllerChannels;
import io.taffrail.model.Clock;
import io.taffrail.model.cluster.ReplicaLimits;
import io.taffrail.model.config.TopicDefaults;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Sessions of a broker for tests. */
final class TestSessions {
    private TestSessions() {}

    /** Returns a session of broker 1 that is not started, and that no controller may refuse. */
    static BrokerLifecycle of(
            DataDirectory directory,
            ControllerChannels channels,
            Supplier<BrokerLifecycle.Health> health,
            ScheduledExecutorService executor,
            Duration heartbeatInterval) {
        return of(
                directory,
                channels,
                health,
                refusal -> {
                    throw new AssertionError(refusal);
                },
                executor,
                heartbeatInterval);
    }

    /** Returns a session of broker 1 that is not started. */
    static BrokerLifecycle of(
            DataDirectory directory,
            ControllerChannels channels,
            Supplier<BrokerLifecycle.Health> health,
            Consumer<String> refused,
            ScheduledExecutorService executor,
            Duration heartbeatInterval) {
        return new BrokerLifecycle(
                new BrokerIdentity(
                        1,
                        new UUID(1, 2),
                        List.of(),
                        Optional.empty(),
                        "test",
                        new ReplicaLimits(100, 100),
                        TopicDefaults.BUILT_IN),
                directory,
                channels,
                new ClusterState(executor, OptionalInt::empty),
                new ClusterClock(Clock.SYSTEM, () -> true),
                health,
                refused,
                executor,
                heartbeatInterval);
    }
}
