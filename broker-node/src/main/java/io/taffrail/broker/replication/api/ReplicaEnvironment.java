// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.broker.MemoryPlan;
import io.taffrail.broker.replication.decide.ReplicaStateFactory;
import io.taffrail.broker.replication.hold.RetentionHolds;
import io.taffrail.model.Clock;
import io.taffrail.model.cluster.DirectoryId;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Environment that all replicas of a broker share.
 *
 * @param brokerEpoch epoch of this broker's registration, once there is one
 * @param lag time that a member of an ISR may stay behind the log end before it is out of sync
 * @param appenders executor for appends, and for reads of what was just appended
 * @param blocking executor for other tasks that wait for the disk
 * @param holds says what queues and groups still need
 */
public record ReplicaEnvironment(
        int brokerId,
        DirectoryId directoryId,
        LongSupplier brokerEpoch,
        ReplicaStateFactory rules,
        Duration lag,
        Clock clock,
        Executor appenders,
        Executor blocking,
        ReplicaFaults faults,
        IsrProposals proposals,
        ReplicaStreams streams,
        FlushObserver flushes,
        MemoryPlan memory,
        ReplicaTiers tiers,
        ReplicaBackups backups,
        RetentionHolds holds) {}
