// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.ReplicaStreamOpen;
import io.taffrail.api.internal.v1.ReplicateResponse;
import io.taffrail.api.internal.v1.SubscriptionAck;
import io.taffrail.api.internal.v1.SubscriptionClose;
import io.taffrail.api.internal.v1.SubscriptionOpen;
import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.replication.api.FollowerOpenOutcome;
import io.taffrail.broker.replication.api.LeaderOffsets;
import io.taffrail.broker.replication.api.ReplicaSubscription;
import io.taffrail.broker.replication.api.ReplicationSource;
import io.taffrail.broker.replication.api.ReplicationSources.Lookup;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.broker.replication.stream.FeedReads.Outcome;
import io.taffrail.broker.transport.stream.AdaptiveReadSize;
import io.taffrail.broker.transport.stream.LogQueues;
import io.taffrail.broker.transport.stream.ResponseMemoryBudget;
import io.taffrail.broker.transport.stream.SlotSender;
import io.taffrail.broker.transport.stream.StreamFailure;
import io.taffrail.broker.transport.stream.StreamResponse;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one partition on a leader's replication stream to a follower. It opens the follower's
 * subscription, sends the entries that the follower lacks and the leader's offsets ("marks", such
 * as the high watermark), and passes acknowledgements to the leader. All methods but {@link #wake}
 * belong to the thread of its {@code ReplicaFeed}.
 */
final class FeedSlot implements SlotSender.Slot {
    private static final Logger LOG = LoggerFactory.getLogger(FeedSlot.class);

    /**
     * Entries that were appended since the follower was at the log end so recently are in memory.
     */
    private static final Duration TAIL_AGE = Duration.ofSeconds(5);

    private static final int SMALL_RUN_BYTES = 8 << 10;

    private final ReplicaFeedContext feed;
    private final Consumer<FeedSlot> onBusy;
    private final Consumer<FeedSlot> onEnd;
    private final SubscriptionOpen open;
    private final TopicId topicId;
    private final FollowerOpenRequest followerOpen;
    private final ResponseMemoryBudget.ClientAllowance held;
    private final boolean checksDigests;
    private final Optional<CatchUpOrder.Member> order; // empty for an in-sync follower
    private final AdaptiveReadSize size = new AdaptiveReadSize();
    private final AtomicBoolean woken = new AtomicBoolean();

    private ReplicaSubscription source; // null until the leader accepted
    private LogQueues queues; // set with the source
    private int leaderEpoch;
    private ListenerRegistration listening = () -> {};
    private LeaderOffsets sentMarks; // null: none
    private SubscriptionAck lastAck = SubscriptionAck.getDefaultInstance();
    private long nextOffset;
    private boolean atTail;
    private long atTailNanos;
    private boolean reading; // on another thread
    private boolean ended;

    /**
     * Creates a slot for a subscription that the follower asks for.
     *
     * @param onBusy called when the slot needs a {@link #tick}
     * @param onEnd called once if the slot ends the subscription
     * @throws IllegalArgumentException if an id does not have 16 bytes
     */
    FeedSlot(
            ReplicaStreamOpen follower,
            SubscriptionOpen open,
            ReplicaFeedContext feed,
            Consumer<FeedSlot> onBusy,
            Consumer<FeedSlot> onEnd) {
        this.onBusy = onBusy;
        this.feed = feed;
        this.onEnd = onEnd;
        this.open = open;
        this.topicId = TopicIdTranslator.toModel(open.getTopicId());
        this.followerOpen = SubscriptionTranslator.toModel(follower, open);
        this.checksDigests = follower.getChecksDigests();
        this.held = feed.services().held().share();
        this.order =
                follower.getTrafficClass() == ReplicationTrafficClass.CATCH_UP.toProto()
                        ? Optional.of(feed.order().newMember(() -> feed.pump().enqueue(this)))
                        : Optional.empty();
    }

    int number() {
        return open.getSlot();
    }

    long subscription() {
        return open.getSubscription();
    }

    // Opening

    /** Looks for the leadership that the follower asks for. */
    void begin() {
        var _ =
                environment()
                        .sources()
                        .find(topicId, open.getPartition(), open.getLeaderEpoch())
                        .whenComplete((lookup, failure) ->
                                feed.stream()
                                        .later(() -> {
                                            if (failure == null) {
                                                found(lookup);
                                            } else {
                                                fail(failure);
                                            }
                                        }));
    }

    private void found(Lookup lookup) {
        if (ended) {
            return;
        }
        if (lookup instanceof Lookup.Failed failed) {
            end(failed.why());
            return;
        }
        ReplicationSource leader = ((Lookup.Found) lookup).source();
        leader.queues()
                .writes()
                .execute(() -> {
                    try {
                        FollowerOpenOutcome outcome = leader.open(followerOpen);
                        feed.stream().later(() -> opened(leader, outcome));
                    } catch (Throwable e) {
                        feed.stream().later(() -> fail(e));
                    }
                });
    }

    private void opened(ReplicationSource leader, FollowerOpenOutcome outcome) {
        if (ended) {
            return;
        }
        if (outcome instanceof FollowerOpenOutcome.Refused refused) {
            end(refused.why());
            return;
        }
        sendFirst(state().setOpened(SubscriptionTranslator.toProto(outcome)));
        if (outcome instanceof FollowerOpenOutcome.Accepted accepted) {
            source = accepted.subscription();
            queues = leader.queues();
            leaderEpoch = leader.leaderEpoch();
            nextOffset = open.getLogEndOffset();
            listening = leader.subscribeReplication(this::wake);
            onBusy.accept(this);
            feed.pump().enqueue(this);
        } else {
            release();
            onEnd.accept(this); // the follower opens again
        }
    }

    // Requests of the follower

    void acknowledged(SubscriptionAck ack) {
        if (source != null) {
            if (lastAck.getWithoutReaders() && !ack.getWithoutReaders()) {
                feed.pump().enqueue(this); // the first reader waits for the marks
            }
            lastAck = ack;
            onBusy.accept(this); // the follower learns from the next marks that it has caught up
            source.acknowledged(
                    ack.getAcknowledgedOffset(), ack.getLogStartOffset(), ack.getCompactedOffset());
            source.served(ack.getServedBytes());
        }
    }

    void closed(SubscriptionClose close) {
        if (source != null && close.hasBadEntryOffset()) {
            source.badEntry(close.getBadEntryOffset());
        }
        release();
    }

    // Sending

    /** Called when the partition has changed, from any thread. Several calls cause one step. */
    void wake() {
        if (woken.compareAndSet(false, true)) {
            feed.stream()
                    .later(() -> {
                        woken.set(false);
                        if (!ended) {
                            onBusy.accept(this);
                            feed.pump().enqueue(this);
                        }
                    });
        }
    }

    /**
     * Sends the marks even if they have not changed, and looks for entries in case of a lost wake.
     */
    void tick() {
        if (source != null && !ended) {
            feed.pump().enqueue(this);
            feed.marks().enqueue(this);
        }
    }

    /** Returns whether the follower has acknowledged both ends of the log, or is not subscribed. */
    boolean isIdle() {
        return ended
                || source == null
                || (lastAck.getAcknowledgedOffset() >= source.logEndOffset()
                        && lastAck.getLogStartOffset() >= source.marks().logStartOffset());
    }

    /** Returns the present marks, which the caller sends. */
    io.taffrail.api.internal.v1.ReplicaMarks takeMarks() {
        sentMarks = source.marks();
        return SubscriptionTranslator.toProto(number(), subscription(), sentMarks);
    }

    @Override
    public boolean step() {
        try {
            sendNext();
        } catch (Throwable e) {
            fail(e);
        }
        return false;
    }

    private void sendNext() {
        if (ended || source == null) {
            return;
        }
        Optional<LogFailure> over = source.ended();
        if (over.isPresent()) {
            end(over.get());
            return;
        }
        if (nextOffset >= source.logEndOffset()) {
            atTail = true;
            atTailNanos = nanoTime();
            order.ifPresent(CatchUpOrder.Member::leave);
        } else if (!reading && order.map(CatchUpOrder.Member::requestTurn).orElse(true)) {
            read();
        }
        // A run that is being read carries the marks.
        if (!ended && !reading && hasUrgentMarks()) {
            feed.marks().enqueue(this);
        }
    }

    /**
     * Returns whether the marks have changed in a way that cannot wait for the next tick, which
     * comes within 200 ms (P27). A follower that has had no reader in this epoch says so in its
     * acknowledgements. It then gets a higher high watermark only with a tick or a run of over 8
     * KiB. Its first reader ends that at once, and so does an ISR of only the minimum size.
     */
    private boolean hasUrgentMarks() {
        LeaderOffsets marks = source.marks();
        if (marks.equals(sentMarks)) {
            return false;
        }
        // A successor below the min ISR cannot raise its high watermark, and serves nothing
        // unless that is at its log end (P13).
        return sentMarks == null
                || !lastAck.getWithoutReaders()
                || !source.outlastsLeader()
                || marks.logStartOffset() != sentMarks.logStartOffset()
                || marks.highWatermark().isPresent() != sentMarks.highWatermark().isPresent();
    }

    private void read() {
        boolean inMemory = atTail && nanoTime() - atTailNanos < TAIL_AGE.toNanos();
        Optional<Outcome> recent =
                inMemory
                        ? feed.services()
                                .reads()
                                .recent(source, nextOffset, feed.credit().leastShare())
                        : Optional.empty();
        if (recent.isEmpty() && !feed.pump().mayRead(this, inMemory)) {
            return;
        }
        // The follower forces each run, so appends that shared an fsync here should stay together.
        int wantedBytes = inMemory && order.isEmpty() ? size.modestBytes() : 0;
        int share = feed.credit().takeShare(this, feed.order().waitingSlots(), wantedBytes);
        if (share > 0 || recent.isPresent()) {
            order.ifPresent(CatchUpOrder.Member::beginRun);
        }
        if (recent.isPresent()) {
            if (new Finished(share, recent.get()).deliver()) {
                feed.pump().enqueue(this);
            }
        } else if (share > 0) {
            reading = true;
            int limitBytes = size.limitFor(share);
            feed.pump()
                    .read(
                            this,
                            inMemory,
                            limitBytes,
                            queues,
                            () -> new Finished(share, read(share, limitBytes)));
        }
    }

    private Outcome read(int maxBytes, int limitBytes) {
        return feed.services()
                .reads()
                .read(
                        source,
                        nextOffset,
                        maxBytes,
                        limitBytes,
                        checksDigests && feed.stream().sendsFiles());
    }

    private final class Finished implements SlotSender.ReadResult {
        private final int share;
        private final Outcome outcome;

        Finished(int share, Outcome outcome) {
            this.share = share;
            this.outcome = outcome;
        }

        @Override
        public boolean deliver() {
            reading = false;
            // After the end of the leadership, the read may have found entries of another one.
            if (ended || source.ended().isPresent()) {
                outcome.discard();
                feed.credit().settle(share, 0);
                return !ended;
            }
            try {
                return take(share, outcome);
            } catch (Throwable e) {
                fail(e);
                return false;
            }
        }

        @Override
        public void discard() {
            outcome.discard();
        }
    }

    private boolean take(int share, Outcome outcome) {
        if (outcome instanceof Outcome.Run run) {
            feed.credit().settle(share, run.entries().readableBytes());
            size.found(run.entries().readableBytes());
            if (order.isPresent()) {
                order.get().endRun(run.entries().readableBytes());
            }
            send(run);
            return true;
        }
        feed.credit().settle(share, 0);
        if (outcome instanceof Outcome.AboveLimit above) {
            size.found(above.bytes());
            order.ifPresent(member -> member.endRun(0));
            return true;
        }
        if (outcome instanceof Outcome.Failed failed) {
            end(failed.why());
        } else if (outcome instanceof Outcome.Broken broken) {
            fail(broken.thrown());
        }
        return false;
    }

    private void send(Outcome.Run run) {
        ReplicateResponse.Builder header =
                addressed(feed.runHeader().clear())
                        .setFromOffset(run.fromOffset())
                        .setNextOffset(run.nextOffset())
                        .setLeaderEpoch(leaderEpoch);
        if (carriesMarks(run)) {
            header.addMarks(takeMarks());
            feed.marks().forget(this);
        }
        run.epochBefore().ifPresent(header::setEpochBefore);
        run.digest().ifPresent(header::setDigest);
        feed.services().zeroCopy().count(run.entries());
        nextOffset = run.nextOffset();
        ResponseMemoryBudget.Charge charge = held.reserve(run.entries().capacity()).orElseThrow();
        feed.pump().send(StreamResponse.of(header.build(), run.entries(), charge));
        feed.marks().runSent();
    }

    /** Marks that can wait for the next tick would be a tenth of what a small run allocates. */
    private boolean carriesMarks(Outcome.Run run) {
        return run.entries().readableBytes() > SMALL_RUN_BYTES
                || !lastAck.getWithoutReaders()
                || order.isPresent()
                || hasUrgentMarks()
                || source.marks().tombstoneHorizon() != sentMarks.tombstoneHorizon();
    }

    private void sendFirst(ReplicateResponse.Builder message) {
        StreamResponse response = StreamResponse.of(message.build());
        feed.pump().sendFirst(() -> response);
    }

    private ReplicateResponse.Builder state() {
        return addressed(ReplicateResponse.newBuilder());
    }

    private ReplicateResponse.Builder addressed(ReplicateResponse.Builder message) {
        return message.setSlot(number()).setSubscription(subscription());
    }

    // The end

    /** Ends the subscription and tells the follower why. */
    private void end(LogFailure why) {
        end(StatusTranslator.toStatus(why));
    }

    private void end(Status status) {
        release();
        onEnd.accept(this);
        sendFirst(state().setClosed(status));
    }

    /** Ends this subscription after an exception. The other subscriptions of the feed continue. */
    private void fail(Throwable thrown) {
        Status why =
                StreamFailure.of(
                        thrown,
                        "replication of partition %d of topic %s"
                                .formatted(open.getPartition(), topicId),
                        LOG);
        if (!ended) {
            end(why);
        }
    }

    /** Releases what the slot holds. It sends nothing more. */
    void release() {
        ended = true;
        listening.close();
        feed.pump().forget(this);
        feed.credit().forget(this);
        order.ifPresent(CatchUpOrder.Member::leave);
        feed.marks().forget(this);
    }

    private FeedEnvironment environment() {
        return feed.services().environment();
    }

    private long nanoTime() {
        return environment().clock().nanoTime();
    }
}
