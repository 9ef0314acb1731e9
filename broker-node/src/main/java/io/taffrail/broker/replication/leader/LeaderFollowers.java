// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.leader;

import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.replication.api.ClientTraffic;
import io.taffrail.broker.replication.api.FailedLogErrors;
import io.taffrail.broker.replication.api.FollowerOpenOutcome;
import io.taffrail.broker.replication.api.LeaderOffsets;
import io.taffrail.broker.replication.api.ReplicaListeners;
import io.taffrail.broker.replication.api.ReplicationSource;
import io.taffrail.broker.replication.decide.FollowerAck;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.broker.transport.stream.LogQueues;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Executor;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the followers of one partition in one leader epoch. It accepts a follower's subscription
 * if their logs agree, provides the offsets that followers must learn (such as the high watermark
 * and the log start offset), and handles their acknowledgements. Thread-safe; listeners are called
 * without any lock held.
 */
final class LeaderFollowers implements ReplicationSource {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderFollowers.class);
    private static final int VERIFIED_BYTES = 16 << 20;

    private final PartitionLog log;
    private final LeaderEpoch epoch;
    private final LeaderProgress progress;
    private final LogQueues queues;
    private final ClientTraffic traffic;
    private final Executor blocking;
    private final Runnable onAcknowledged;
    private final ReplicaListeners listeners = new ReplicaListeners();

    /** Last result of {@link #marks}, or null. Feeds ask several times for each append. */
    private volatile LeaderOffsets lastMarks;

    /**
     * @param blocking executor for reading the disk
     * @param onAcknowledged called after a follower acknowledged more
     */
    LeaderFollowers(
            PartitionLog log,
            LeaderEpoch epoch,
            LeaderProgress progress,
            LogQueues queues,
            ClientTraffic traffic,
            Executor blocking,
            Runnable onAcknowledged) {
        this.log = log;
        this.epoch = epoch;
        this.progress = progress;
        this.queues = queues;
        this.traffic = traffic;
        this.blocking = blocking;
        this.onAcknowledged = onAcknowledged;
    }

    @Override
    public TopicPartition partition() {
        return log.partition();
    }

    @Override
    public int leaderEpoch() {
        return epoch.number();
    }

    @Override
    public LogQueues queues() {
        return queues;
    }

    @Override
    public ListenerRegistration subscribeReplication(Runnable action) {
        return listeners.subscribe(action);
    }

    /** Notifies the listeners of {@link #subscribeReplication}. */
    void tell() {
        listeners.tell();
    }

    @Override
    public FollowerOpenOutcome open(FollowerOpenRequest open) {
        Optional<LogFailure> ended = epoch.ended();
        if (ended.isPresent()) {
            return new FollowerOpenOutcome.Refused(ended.get());
        }
        if (open.leaderEpoch() != epoch.number()) {
            return refused(open, "asks for epoch " + open.leaderEpoch());
        }
        return switch (progress.mayOpen(open)) {
            case SUPERSEDED -> refused(open, "has sent a newer request");
            case STALE_BROKER ->
                    refused(open, "is not registered with broker epoch " + open.brokerEpoch());
            case NOT_A_REPLICA ->
                    refused(
                            open,
                            "has no replica of it in directory "
                                    + open.directoryId()
                                    + ", or knows another assignment of it");
            case YES -> compare(open);
        };
    }

    private FollowerOpenOutcome compare(FollowerOpenRequest open) {
        try {
            boolean overtaken = progress.isOvertaken(open);
            Optional<FollowerOpenOutcome> first = LogDivergenceCheck.of(log, open, overtaken);
            if (first.isPresent() && first.get() instanceof FollowerOpenOutcome.Diverged diverged) {
                progress.diverged(open, diverged.endOffset());
            } else if (first.isPresent()
                    && first.get() instanceof FollowerOpenOutcome.Restart restart
                    && !overtaken) {
                progress.diverged(open, restart.from().offset());
            }
            return first.orElseGet(() -> accept(open));
        } catch (IOException e) {
            LOG.warn("{}: could not compare the log with a follower's", partition(), e);
            return new FollowerOpenOutcome.Refused(FailedLogErrors.of(log, e));
        }
    }

    private FollowerOpenOutcome accept(FollowerOpenRequest open) {
        return progress.opened(open)
                ? new FollowerOpenOutcome.Accepted(new FollowerSubscription(this, log, open))
                : refused(open, "has sent a newer request");
    }

    private FollowerOpenOutcome refused(FollowerOpenRequest open, String why) {
        return new FollowerOpenOutcome.Refused(
                LogFailure.of(
                                LogError.STALE_EPOCH,
                                partition()
                                        + ", led here in epoch "
                                        + epoch.number()
                                        + ": broker "
                                        + open.brokerId()
                                        + " "
                                        + why)
                        .with("current_epoch", epoch.number()));
    }

    // Calls from accepted subscriptions

    /** Returns why the leadership is over, or empty while it lasts. */
    Optional<LogFailure> ended() {
        return epoch.ended();
    }

    /**
     * Returns whether this is still the newest open request of the follower, and of its current
     * registration.
     */
    boolean holds(FollowerOpenRequest open) {
        return progress.holds(open);
    }

    boolean outlastsLeader() {
        return progress.is(state -> state.inSync() > state.required());
    }

    void acknowledged(FollowerAck ack) {
        progress.acknowledged(ack);
        onAcknowledged.run();
    }

    ClientTraffic traffic() {
        return traffic;
    }

    LeaderOffsets marks() {
        // First, so that the high watermark covers every marker that this offset depends on.
        long stableOffset = log.visibility(progress.marks().highWatermark()).endOffset();
        OptionalLong highWatermark = progress.marks().reported();
        long logStartOffset = log.logStartOffset();
        long tombstoneHorizon = log.tombstoneHorizon();
        LeaderOffsets marks = lastMarks;
        if (marks == null
                || marks.stableOffset() != stableOffset
                || !marks.highWatermark().equals(highWatermark)
                || marks.logStartOffset() != logStartOffset
                || marks.tombstoneHorizon() != tombstoneHorizon) {
            marks =
                    new LeaderOffsets(
                            highWatermark, logStartOffset, tombstoneHorizon, stableOffset);
            lastMarks = marks;
        }
        return marks;
    }

    /**
     * Verifies the leader's own copy of an entry, because a follower received a damaged one (P19).
     */
    void verify(long offset) {
        queues.reads(blocking)
                .execute(() -> {
                    try {
                        log.scrub(offset, VERIFIED_BYTES);
                    } catch (IOException e) {
                        LOG.warn("{}: could not verify the log", partition(), e);
                    }
                });
    }
}
