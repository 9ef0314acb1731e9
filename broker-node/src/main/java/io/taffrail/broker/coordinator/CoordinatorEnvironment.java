// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.decide.CoordinatorRules;
import io.taffrail.broker.coordinator.state.GroupTimeouts;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.transactions.parts.TransactionPartRouter;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Supplier;

/**
 * Holds the services that all group and queue coordinators of one broker share.
 *
 * @param thread one thread that runs all coordinators
 * @param readers threads that may wait for the disk
 * @param starts finds the offsets at which groups start
 * @param views finds what the logs hold around positions
 * @param shares appends the markers of transactions
 * @param writers reaches the other coordinators of a staged writer
 * @param counts counts events for metrics
 * @param queues returns the reader of the queues in one log
 */
public record CoordinatorEnvironment(
        ScheduledExecutorService thread,
        Executor readers,
        CoordinatorTime time,
        ClusterView cluster,
        StartOffsetFinder starts,
        PositionLogLookup views,
        TransactionPartRouter shares,
        WriterAccess writers,
        GroupCounts counts,
        GroupMemory memory,
        GroupTimeouts timeouts,
        CoordinatorRules rules,
        Supplier<QueueCoordinator.Loader> queues) {
    /** Runs a task on the coordinators' thread, unless the broker has stopped. */
    void run(Runnable task) {
        try {
            thread.execute(task);
        } catch (RejectedExecutionException e) {
            // The coordinators have ended, and gRPC ends the calls that wait for them.
        }
    }
}
