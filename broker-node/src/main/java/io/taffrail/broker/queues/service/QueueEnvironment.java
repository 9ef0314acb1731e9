// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.broker.coordinator.LeaderQueries;
import io.taffrail.broker.queues.decide.QueueMemory;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.Clock;
import io.taffrail.model.config.TopicDefaults;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.BooleanSupplier;

/**
 * Holds the services that all coordinators of work queues on one broker share.
 *
 * @param memory belongs to the coordinators' thread, like {@code transit}
 * @param leaders finds the ends of the committed records
 */
record QueueEnvironment(
        ClusterView cluster,
        TopicDefaults defaults,
        QueueMemory memory,
        QueueInFlightBudget transit,
        TaskReader reader,
        DeadLetterWriter deadLetters,
        LeaderQueries leaders,
        QueueReports reports,
        BooleanSupplier isDiskFull,
        ScheduledExecutorService timer,
        Clock clock,
        Clock dueClock) {}
