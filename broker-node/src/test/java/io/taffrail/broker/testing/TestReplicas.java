// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import io.taffrail.broker.partition.ReplicaRules;
import io.taffrail.broker.replication.FlushObserver;
import io.taffrail.broker.replication.ReplicaEnvironment;
import io.taffrail.broker.replication.ReplicaFaults;
import io.taffrail.model.Clock;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.DirectoryId;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Executor;

/**
 * Environments for isolated replicas: proposals get no answer, and there are no replication
 * streams.
 */
public final class TestReplicas {
    /** Ignores all reports. */
    public static final ReplicaFaults NO_FAULTS =
            new ReplicaFaults() {
                @Override
                public void reported(Report report) {}

                @Override
                public void directoryFull(TopicPartition partition, String message) {}

                @Override
                public void directorySlow(TopicPartition partition, Duration duration) {}

                @Override
                public void directoryFailed(TopicPartition partition, IOException cause) {}
            };

    private TestReplicas() {}

    public static ReplicaEnvironment environment(
            int brokerId, DirectoryId directoryId, ReplicaFaults faults, Executor blocking) {
        return new ReplicaEnvironment(
                brokerId,
                directoryId,
                () -> 1,
                ReplicaRules.PROTOCOL,
                Duration.ofSeconds(5),
                Clock.SYSTEM,
                Runnable::run,
                blocking,
                faults,
                (proposal, answer) -> {},
                target -> {},
                FlushObserver.NONE);
    }
}
