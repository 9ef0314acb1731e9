// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.leader;

import static io.taffrail.model.Invariants.check;

import io.taffrail.broker.replication.api.ReplicaEnvironment;
import io.taffrail.broker.replication.decide.ClusterMembers;
import io.taffrail.broker.replication.decide.FollowerAck;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.broker.replication.decide.IsrProposal;
import io.taffrail.broker.replication.decide.LeaderState;
import io.taffrail.broker.replication.decide.LeadershipStart;
import io.taffrail.broker.replication.decide.LogRemovals;
import io.taffrail.broker.replication.decide.ProposalAnswer;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.Clock;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Thread-safe wrapper of the {@link LeaderState} of one leadership. It passes events to the state,
 * publishes the resulting high watermark, and sends the proposals for the ISR. Its lock is held for
 * arithmetic only, and listeners are called without it.
 */
final class LeaderProgress {
    private static final Logger LOG = LoggerFactory.getLogger(LeaderProgress.class);

    private final ReplicaEnvironment environment;
    private final PartitionLog log;
    private final Clock clock;
    private final Runnable onCommitted;
    private final Runnable onEvent;
    private final Runnable resume = this::resume;
    private final LeaderState state; // guarded by this

    /**
     * Whether the leadership has ended. From then on the high watermark stays as it is and nothing
     * is proposed, because the log may belong to another leadership. Guarded by this.
     */
    private boolean over;

    /**
     * Whether the state has a high watermark that must not be published yet, because a backup holds
     * the high watermarks while it notes them (B2). Guarded by this.
     */
    private boolean deferred;

    /**
     * The published high watermark, which readers get without the lock. It never falls. It equals
     * the state's, except that it may be lower while {@link #deferred} is set. Written under the
     * lock.
     */
    private volatile Marks marks;

    /**
     * Offsets for readers, always replaced together.
     *
     * @param reported high watermark that clients and followers may see (P13)
     */
    record Marks(long highWatermark, OptionalLong reported) {}

    /** Event that may move the high watermark. Returns whether it did. */
    private interface Event {
        boolean happen();
    }

    /**
     * Begins with the present state of the log.
     *
     * @param onCommitted called after the high watermark moved
     * @param onEvent called after each event that may end a {@linkplain #rest rest}
     */
    LeaderProgress(
            ReplicaEnvironment environment,
            PartitionLog log,
            PartitionEntry partition,
            ClusterMembers members,
            Runnable onCommitted,
            Runnable onEvent) {
        this.onEvent = onEvent;
        this.environment = environment;
        this.log = log;
        this.clock = environment.clock();
        this.onCommitted = onCommitted;
        this.state =
                environment
                        .rules()
                        .leader(
                                new LeadershipStart(
                                        environment.brokerId(),
                                        partition,
                                        log.logEndOffset(),
                                        log.highWatermark(),
                                        members,
                                        environment.lag(),
                                        clock.nanoTime()));
        this.marks = marks(state);
    }

    private static Marks marks(LeaderState state) {
        return new Marks(state.highWatermark(), state.reportedHighWatermark());
    }

    Marks marks() {
        return marks;
    }

    /** Size of the committed ISR, and the size that acks=all needs (P8). */
    record Membership(int inSync, int required) {
        boolean isEnough() {
            return inSync >= required;
        }
    }

    synchronized Membership membership() {
        return new Membership(state.inSync(), state.required());
    }

    /**
     * Applies an event to the state under the lock, and publishes the high watermark unless a
     * backup holds it. Returns whether listeners were told that it moved.
     */
    private boolean change(Event event) {
        boolean moved;
        synchronized (this) {
            if (over) {
                return false;
            }
            moved = event.happen();
            check(
                    marks.highWatermark() <= state.highWatermark(),
                    "the high watermark fell from %d to %d",
                    marks.highWatermark(),
                    state.highWatermark());
            if (moved && !deferred) {
                deferred = environment.backups().hold().defers(log.partition().topicId(), resume);
            }
            if (deferred) {
                moved = false;
            } else {
                marks = marks(state);
            }
            if (moved) {
                log.advanceHighWatermark(marks.highWatermark());
            }
        }
        onEvent.run();
        if (moved) {
            onCommitted.run();
        }
        return moved;
    }

    /** Publishes the deferred high watermark. Called when the hold ends. */
    private void resume() {
        change(() -> {
            deferred = false;
            return true;
        });
    }

    /**
     * Returns the reported high watermark for a backup that has started a hold, or empty if it is
     * unknown or the leadership is over. Unlike {@link #marks()}, it takes the lock: a change that
     * began before the hold may still be about to publish a higher one.
     */
    synchronized OptionalLong held() {
        return over ? OptionalLong.empty() : marks.reported();
    }

    /** Calls {@link LeaderState#duplicateAnsweredAt}. */
    synchronized long duplicateAnsweredAt(OptionalLong originalEnd) {
        return state.duplicateAnsweredAt(originalEnd, log.logEndOffset());
    }

    /** Records that the leader has stored all records below {@code endOffset}. */
    void durable(long endOffset) {
        change(() -> state.onAcknowledged(endOffset));
    }

    /** Applies a newer state of the partition. Returns whether the high watermark moved. */
    boolean partitionChanged(PartitionEntry partition) {
        boolean moved =
                change(() ->
                        state.onPartitionChanged(partition, log.logEndOffset(), clock.nanoTime()));
        propose();
        return moved;
    }

    void brokersChanged() {
        change(state::onBrokersChanged);
        propose();
    }

    /**
     * Updates which followers are late, and proposes the ISR that follows from it. Must be called
     * regularly.
     */
    void checkFollowers() {
        synchronized (this) {
            state.updateLag(log.logEndOffset(), clock.nanoTime());
        }
        propose();
    }

    /** Calls {@link LeaderState#rest}. A leadership that is over rests forever. */
    synchronized boolean rest() {
        return over || state.rest(log.logEndOffset());
    }

    synchronized LeaderState.Opened mayOpen(FollowerOpenRequest open) {
        return state.mayOpen(open);
    }

    /** Calls {@link LeaderState#isOvertaken}. */
    synchronized boolean isOvertaken(FollowerOpenRequest open) {
        return state.isOvertaken(
                open,
                new LogRemovals(
                        log.logStartOffset(), log.tombstoneHorizon(), log.compactedEndOffset()));
    }

    /**
     * Begins a subscription, after the logs were found to agree. Returns false if the request is no
     * longer valid, for example because the follower has sent a newer one.
     */
    boolean opened(FollowerOpenRequest open) {
        boolean[] taken = new boolean[1];
        change(() -> {
            taken[0] = state.mayOpen(open) == LeaderState.Opened.YES;
            return taken[0] && state.onOpened(open, log.logEndOffset(), clock.nanoTime());
        });
        propose();
        return taken[0];
    }

    /** Notes that a follower's log has different or additional entries from {@code offset} on. */
    synchronized void diverged(FollowerOpenRequest open, long offset) {
        state.onDiverged(open.brokerId(), offset);
    }

    /** Returns the followers that hold committed records which this leader lacks (I6). */
    synchronized List<Integer> contradictedBy() {
        return state.contradictedBy();
    }

    /**
     * Returns whether this is still the newest open request of the follower, and of its current
     * registration.
     */
    synchronized boolean holds(FollowerOpenRequest open) {
        return state.holds(open.brokerId(), open.brokerEpoch(), open.subscription());
    }

    void acknowledged(FollowerAck ack) {
        change(() -> state.onAcknowledged(ack, log.logEndOffset(), clock.nanoTime()));
        if (lacksAReplica()) { // an acknowledgement cannot make the ISR smaller
            propose();
        }
    }

    private synchronized boolean lacksAReplica() {
        return state.lacksAReplica();
    }

    /** Returns whether a condition holds for the state. */
    synchronized boolean is(Predicate<LeaderState> question) {
        return question.test(state);
    }

    /**
     * Returns the offset below which every replica has compacted. Tombstones there are no longer
     * needed (P22).
     */
    synchronized long compactedEverywhere() {
        return state.compactedEverywhere(log.compactedEndOffset());
    }

    /** Returns the progress of the followers. */
    synchronized List<LeaderState.FollowerPosition> followerPositions() {
        return state.followerPositions(clock.nanoTime());
    }

    /** Proposes a new ISR to the controller if the present one is wrong (I7). */
    private void propose() {
        Optional<IsrProposal> proposal;
        synchronized (this) {
            proposal =
                    over
                            ? Optional.empty()
                            : state.takeProposal(log.logStartOffset(), clock.nanoTime());
        }
        proposal.ifPresent(
                due -> environment.proposals().propose(due, answer -> answered(due, answer)));
    }

    private void answered(IsrProposal proposal, ProposalAnswer answer) {
        LOG.debug("{}: the answer to {} is {}", log.partition(), proposal, answer);
        synchronized (this) {
            state.onAnswer(proposal, answer, clock.nanoTime());
        }
    }

    synchronized void end() {
        over = true;
    }
}
