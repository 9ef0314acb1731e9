// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.CoordinatorResult;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.groups.decide.CoordinatorDowntimeDecisions;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Measures the time since a coordinator's last write, so that {@link CoordinatorDowntimeDecisions}
 * can keep time without a coordinator from counting towards the expiry of groups and writers (G13).
 * It also logs what expires. Belongs to the coordinators' thread.
 */
final class CoordinatorDowntimeTracker {
    private static final Logger LOG = LoggerFactory.getLogger(CoordinatorDowntimeTracker.class);

    /** Time between two attempts while the log refuses writes. */
    private static final long RETRY_MS = 60_000;

    private long writtenMs;
    private long attemptMs;

    /** Creates the watch of a log whose last record has the time {@code writtenMs}. */
    CoordinatorDowntimeTracker(long writtenMs, DecisionTime now) {
        this.writtenMs = Math.min(writtenMs, timeOf(now));
    }

    private static long timeOf(DecisionTime now) {
        return now.soundWallMs().orElse(now.wallMs());
    }

    /** Returns the event that must come before the next write, which would hide the gap. */
    Optional<CoordinatorEvent> beforeWrite(DecisionTime now) {
        long silentMs = timeOf(now) - writtenMs;
        return silentMs < CoordinatorDowntimeDecisions.WRITE_EVERY_MS
                ? Optional.empty()
                : Optional.of(new CoordinatorEvent.Running(silentMs));
    }

    /** Returns the event that keeps the gap short while nothing else is written. */
    Optional<CoordinatorEvent> tick(DecisionTime now) {
        if (now.ms() < attemptMs) {
            return Optional.empty();
        }
        attemptMs = now.ms() + RETRY_MS;
        return beforeWrite(now);
    }

    /** Called when the log has accepted a decision, whose first event was {@code first}. */
    void accepted(CoordinatorEvent first, CoordinatorResult decision, DecisionTime now) {
        if (first instanceof CoordinatorEvent.Running || !decision.records().isEmpty()) {
            writtenMs = timeOf(now);
        }
        for (CoordinatorReply reply : decision.replies()) {
            if (reply instanceof CoordinatorReply.Expired expired) {
                log(expired);
            }
        }
    }

    private static void log(CoordinatorReply.Expired expired) {
        for (String groupId : expired.groupIds()) {
            LOG.info(
                    "consumer group {} expired, because it had no members and no commits: its positions are deleted",
                    groupId);
        }
        for (var unread : expired.unreadTopics().entrySet()) {
            LOG.info(
                    "the positions of consumer group {} in the topics {} expired, because it no longer reads them",
                    unread.getKey(),
                    unread.getValue());
        }
        if (expired.writers() > 0) {
            LOG.info(
                    "{} idle writers expired. Programs should close the writers that they no longer use",
                    expired.writers());
        }
    }
}
