// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.api.internal.v1.ReplicaMarks;
import io.taffrail.api.internal.v1.ReplicateResponse;
import io.taffrail.api.internal.v1.SubscriptionAck;
import io.taffrail.api.internal.v1.SubscriptionClose;
import io.taffrail.api.internal.v1.SubscriptionOpened;
import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.replication.api.ReplicationTarget;
import io.taffrail.broker.replication.api.ReplicationTarget.AcknowledgedState;
import io.taffrail.broker.replication.api.ReplicationTarget.Next;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.model.Backoff;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replicates one partition on a follower's stream from its leader. It opens subscriptions, passes
 * the current one's entries and leader offsets ("marks") to the replica, and sends the replica's
 * acknowledgements. Steps that may block run on other threads, and messages for this partition wait
 * meanwhile. All methods except {@link #wake} belong to the fetcher's thread.
 */
final class FetcherSlot {
    private static final Logger LOG = LoggerFactory.getLogger(FetcherSlot.class);
    private static final Backoff BACKOFF =
            new Backoff(Duration.ofMillis(100), Duration.ofSeconds(2));

    /**
     * Maximum time for a leader's answer. The leader may wait 2 s for metadata, and then reads its
     * disk.
     */
    private static final Duration ANSWER_WITHIN = Duration.ofSeconds(4);

    private static final Duration BEHIND_AT_MOST = Duration.ofSeconds(5);

    /**
     * Limit for subscriptions without an appended entry. Two logs may have to compare this many
     * epochs. More attempts indicate an endless loop, so the slot pauses.
     */
    private static final int MAX_OPENS_IN_A_ROW = 16;

    /**
     * Time of a step after which the slot unsubscribes. The entries that wait for it would
     * otherwise keep the credit that all replicas of the stream share.
     */
    private static final Duration WORK_AT_MOST = Duration.ofSeconds(1);

    /** Size from which no more runs join a step. A step that hangs keeps their credit. */
    private static final int STEP_BYTES = 256 << 10;

    /** Size up to which the credit of a step can wait until its entries are durable. */
    private static final int SMALL_STEP_BYTES = 16 << 10;

    /** Message from the leader. */
    private sealed interface Message {}

    private record Pushed(FetcherCall call, ReplicaPush push, int bytes) implements Message {}

    private record Marked(ReplicaMarks marks) implements Message {}

    private enum State {
        /** The slot opens a subscription when there is a call and the pause is over. */
        CLOSED,
        /** The replica checks its log. */
        PREPARING,
        /** The leader has not answered the request for a subscription yet. */
        ASKED,
        FOLLOWING
    }

    private final ReplicaFetcher fetcher;
    private final int number;
    private final ReplicationTarget target;
    private final AtomicBoolean woken = new AtomicBoolean();
    private ListenerRegistration listening = () -> {};
    private int pauses; // since the last success

    private State state = State.CLOSED;
    private long subscription; // while ASKED or FOLLOWING
    private long openAtNanos; // earliest time to open, while CLOSED
    private long askedNanos;
    private long belongsHereNanos;
    private int opensInARow;

    private Optional<AcknowledgedState> acknowledged = Optional.empty();

    private boolean working; // a step runs on another thread
    private volatile boolean awaited; // a message waits for that step
    private long workingSinceNanos;
    private final Queue<Message> inbox = new ArrayDeque<>();
    private boolean moving; // to the other stream, after the step in progress
    private boolean idle; // gets no ticks
    private boolean released;

    FetcherSlot(ReplicaFetcher fetcher, int number, ReplicationTarget target) {
        this.fetcher = fetcher;
        this.number = number;
        this.target = target;
        this.openAtNanos = fetcher.nanoTime();
        this.belongsHereNanos = openAtNanos;
    }

    int number() {
        return number;
    }

    ReplicationTarget target() {
        return target;
    }

    /**
     * Returns whether the replica must move to the other stream. An in-sync replica that falls
     * behind stays on its stream for {@code BEHIND_AT_MOST}.
     */
    boolean belongsElsewhere(long nowNanos) {
        if (ReplicationTrafficClass.of(target) == fetcher.traffic()) {
            belongsHereNanos = nowNanos;
        }
        Duration patience =
                fetcher.traffic() == ReplicationTrafficClass.IN_SYNC
                        ? BEHIND_AT_MOST
                        : Duration.ZERO;
        return nowNanos - belongsHereNanos > patience.toNanos() && state != State.PREPARING;
    }

    /** Moves the replica to the other stream as soon as no step is in progress. */
    void moveSoon() {
        if (working) {
            moving = true;
            tick(fetcher.nanoTime());
        } else {
            fetcher.move(this);
        }
    }

    void listen() {
        listening = target.subscribe(this::wake);
    }

    /** Called when the replica has changed, from any thread. Several calls cause one check. */
    private void wake() {
        if (woken.compareAndSet(false, true)) {
            fetcher.later(() -> {
                woken.set(false);
                changed();
            });
        }
    }

    private void changed() {
        resume();
        if (released) {
            return;
        }
        if (target.isOver()) {
            fetcher.remove(this);
        } else {
            acknowledge();
        }
    }

    /** Returns whether nothing depends on time before the next event, which resumes the ticks. */
    boolean rest() {
        idle =
                state == State.FOLLOWING
                        && !working
                        && ReplicationTrafficClass.of(target) == fetcher.traffic();
        return idle;
    }

    private void resume() {
        if (idle && !released) {
            idle = false;
            belongsHereNanos = fetcher.nanoTime();
            fetcher.resume(this);
        }
    }

    void tick(long nowNanos) {
        if (state == State.FOLLOWING
                && working
                && nowNanos - workingSinceNanos > WORK_AT_MOST.toNanos()) {
            unsubscribe(false);
            takeInbox();
        }
        if (state == State.ASKED && !working && nowNanos - askedNanos > ANSWER_WITHIN.toNanos()) {
            LOG.warn(
                    "{}: leader {} does not answer; trying again",
                    target.partition(),
                    target.leaderId());
            state = State.CLOSED;
        }
        begin();
    }

    // Opening

    /** Opens a subscription if there is none and the pause is over. */
    void begin() {
        if (state != State.CLOSED
                || working
                || released
                || fetcher.call().isEmpty()
                || fetcher.nanoTime() - openAtNanos < 0) {
            return;
        }
        state = State.PREPARING;
        var _ =
                opening()
                        .whenComplete(
                                (open, failure) -> fetcher.later(() -> prepared(open, failure)));
    }

    private CompletableFuture<FollowerOpenRequest> opening() {
        try {
            return target.open();
        } catch (Throwable e) {
            LOG.error("{}: cannot start to follow the leader; trying again", target.partition(), e);
            return CompletableFuture.failedFuture(e);
        }
    }

    private void prepared(FollowerOpenRequest open, Throwable failure) {
        state = State.CLOSED;
        if (released) {
            return;
        }
        if (failure != null) {
            LOG.debug(
                    "{}: cannot start to follow the leader; trying again",
                    target.partition(),
                    failure);
            pause();
            return;
        }
        fetcher.call().ifPresent(call -> ask(call, open));
    }

    private void ask(FetcherCall call, FollowerOpenRequest open) {
        state = State.ASKED;
        askedNanos = fetcher.nanoTime();
        subscription = open.subscription();
        acknowledged = Optional.empty();
        call.open(SubscriptionTranslator.toProto(number, target, open));
    }

    /** Called when the call has ended, and all its subscriptions with it. */
    void disconnected() {
        resume();
        inbox.forEach(FetcherSlot::consume);
        inbox.clear();
        if (state != State.PREPARING) {
            endSubscription();
        }
    }

    private void endSubscription() {
        if (state == State.FOLLOWING) {
            target.unsubscribed(subscription);
        }
        state = State.CLOSED;
    }

    // Messages from the leader

    private boolean isSubscribedAs(long ofSubscription) {
        return !released
                && (state == State.ASKED || state == State.FOLLOWING)
                && ofSubscription == subscription;
    }

    /** Keeps a response or a run of entries for {@link #takeInbox}, which consumes its bytes. */
    void add(FetcherCall call, ReplicaPush push) {
        // A new log start goes first, because a full disk refuses the run and all that follows it.
        for (int i = 0; i < push.header().getMarksCount(); i++) {
            ReplicaMarks marks = push.header().getMarks(i);
            if (push.entries().hasRemaining() && movesLogStart(new Marked(marks))) {
                inbox.add(new Marked(marks));
            }
        }
        inbox.add(new Pushed(call, push, push.entries().remaining()));
    }

    void take(ReplicaMarks marks) {
        inbox.add(new Marked(marks));
        takeInbox();
    }

    /** Handles messages in their order, until one has to wait for the step in progress. */
    void takeInbox() {
        resume();
        while (!inbox.isEmpty()) {
            Message next = inbox.element();
            if (!isCurrent(next)) {
                consume(inbox.remove());
            } else if (working) {
                awaited = true;
                return;
            } else if (next instanceof Marked marked) {
                inbox.remove();
                takeMarks(marked);
            } else if (isRun(next)) {
                appendRuns();
            } else {
                consume(inbox.remove());
                takeAnswer(((Pushed) next).push().header());
            }
        }
    }

    private boolean isCurrent(Message message) {
        return message instanceof Marked marked
                ? state == State.FOLLOWING && isSubscribedAs(marked.marks().getSubscription())
                : isSubscribedAs(((Pushed) message).push().header().getSubscription());
    }

    private boolean isRun(Message message) {
        return state == State.FOLLOWING && message instanceof Pushed pushed && pushed.bytes() > 0;
    }

    private static void consume(Message message) {
        if (message instanceof Pushed pushed) {
            pushed.push().discard();
            pushed.call().consumed(pushed.bytes());
        }
    }

    private void takeAnswer(ReplicateResponse header) {
        if (header.hasClosed()) {
            LOG.debug(
                    "{}: the leader ended the subscription: {}",
                    target.partition(),
                    header.getClosed().getMessage());
            endSubscription();
            pause();
        } else if (header.hasOpened()) {
            opened(header.getOpened());
        }
    }

    private void opened(SubscriptionOpened opened) {
        switch (opened.getOutcomeCase()) {
            case ACCEPTED -> {
                state = State.FOLLOWING;
                proceed(guarded(() -> target.accepted(subscription)));
                acknowledge();
            }
            case DIVERGENCE ->
                    elsewhere(() ->
                            target.diverged(
                                    subscription,
                                    SubscriptionTranslator.epochOf(opened.getDivergence()),
                                    opened.getDivergence().getEndOffset()));
            case RESTART ->
                    elsewhere(() ->
                            target.restart(
                                    subscription,
                                    SubscriptionTranslator.toModel(opened.getRestart())));
            case OUTCOME_NOT_SET -> proceed(Next.PAUSE);
        }
    }

    /** Appends the runs that wait, with the marks between them, in one change of threads. */
    private void appendRuns() {
        List<Message> batch = new ArrayList<>(2);
        long bytes = 0;
        while (bytes < STEP_BYTES && !inbox.isEmpty() && joinsRuns(inbox.element())) {
            Message next = inbox.remove();
            batch.add(next);
            bytes += next instanceof Pushed pushed ? pushed.bytes() : 0;
        }
        work(
                fetcher.environment().appenders(),
                () -> handOn(batch),
                bytes <= SMALL_STEP_BYTES,
                next -> {
                    batch.forEach(FetcherSlot::consume);
                    if (next == Next.FOLLOW) {
                        opensInARow = 0;
                        pauses = 0;
                    }
                    worked(next);
                });
    }

    private boolean joinsRuns(Message message) {
        return isCurrent(message)
                && (message instanceof Marked marked ? !movesLogStart(marked) : isRun(message));
    }

    private void takeMarks(Marked marked) {
        Supplier<Next> step = () -> handOn(List.of(marked));
        if (movesLogStart(marked)) {
            elsewhere(step);
        } else {
            proceed(guarded(step));
            acknowledge();
        }
    }

    /** Returns whether the marks may move the log start, which waits for the disk. */
    private boolean movesLogStart(Marked marked) {
        return marked.marks().getLogStartOffset() > target.acknowledgedState().logStartOffset();
    }

    /** Passes runs and marks to the replica, up to the first run that it refuses. On any thread. */
    private Next handOn(List<Message> messages) {
        for (Message message : messages) {
            if (message instanceof Marked marked) {
                target.marks(
                        marked.marks().getSubscription(),
                        SubscriptionTranslator.toModel(marked.marks()));
            } else if (message instanceof Pushed pushed) {
                if (pushed.push().wasChangedOnItsWay()) {
                    return Next.OPEN;
                }
                Next next =
                        target.append(
                                SubscriptionTranslator.runOf(pushed.push().header()),
                                pushed.push().entries());
                if (next != Next.FOLLOW) {
                    return next;
                }
            }
        }
        return Next.FOLLOW;
    }

    // Next steps

    /**
     * Runs one step. Catches everything that it throws, errors included, because the other replicas
     * must continue.
     */
    private Next guarded(Supplier<Next> step) {
        try {
            return step.get();
        } catch (Throwable e) {
            LOG.error(
                    "{}: replication from the leader failed; trying again", target.partition(), e);
            return Next.PAUSE;
        }
    }

    private void elsewhere(Supplier<Next> step) {
        work(fetcher.environment().blocking(), step, false, this::worked);
    }

    /**
     * Runs a step on other threads, and {@code then} on the fetcher's.
     *
     * @param small whether the step is a small append. Its end wakes the fetcher's thread only if a
     *     message waits for it, because the fsync will wake that thread soon
     */
    private void work(Executor threads, Supplier<Next> step, boolean small, Consumer<Next> then) {
        working = true;
        awaited = false;
        workingSinceNanos = fetcher.nanoTime();
        threads.execute(() -> {
            Next next = guarded(step);
            // Queue first. A message that arrives after the check below finds this task.
            fetcher.beforeNext(() -> then.accept(next));
            if (!small || next != Next.FOLLOW || awaited) {
                fetcher.later(() -> {});
            }
        });
    }

    private void worked(Next next) {
        working = false;
        if (released) {
            return;
        }
        if (moving) {
            fetcher.move(this);
            return;
        }
        if (state == State.CLOSED) {
            begin(); // the subscription ended meanwhile
        } else {
            proceed(next == Next.FOLLOW && state == State.ASKED ? Next.OPEN : next);
        }
        takeInbox();
        acknowledge();
    }

    private void proceed(Next next) {
        switch (next) {
            case FOLLOW -> {}
            case OPEN -> {
                unsubscribe(false);
                opensInARow++;
                if (opensInARow > MAX_OPENS_IN_A_ROW) {
                    pause();
                } else {
                    begin();
                }
            }
            case PAUSE -> {
                unsubscribe(true);
                pause();
            }
        }
    }

    /** Keeps the slot closed for a while. */
    private void pause() {
        pauses++;
        Duration pause =
                BACKOFF.withJitterAfter(pauses, fetcher.environment().random().nextDouble());
        openAtNanos = fetcher.nanoTime() + pause.toNanos();
    }

    private void unsubscribe(boolean failed) {
        boolean following = state == State.FOLLOWING;
        endSubscription();
        if (!following) {
            return; // the leader's answer already ended the subscription
        }
        SubscriptionClose.Builder close =
                SubscriptionClose.newBuilder().setSlot(number).setSubscription(subscription);
        if (failed) {
            target.badEntryOffset().ifPresent(close::setBadEntryOffset);
        }
        fetcher.call().ifPresent(call -> call.close(close.build()));
    }

    // Acknowledgements

    private void acknowledge() {
        if (state == State.FOLLOWING) {
            fetcher.call().ifPresent(call -> call.acknowledge(this));
        }
    }

    /** Returns the replica's current acknowledgement, unless the leader already has it. */
    Optional<SubscriptionAck> acknowledgement() {
        if (released || state != State.FOLLOWING) {
            return Optional.empty();
        }
        Optional<AcknowledgedState> now = Optional.of(target.acknowledgedState());
        if (now.get().subscription() != subscription) {
            return Optional.empty();
        }
        long servedBytes = target.takeServedBytes();
        if (servedBytes == 0 && now.equals(acknowledged)) {
            return Optional.empty();
        }
        acknowledged = now;
        return now.map(
                acknowledged -> SubscriptionTranslator.toProto(number, acknowledged, servedBytes));
    }

    // The end

    /** Ends the subscription. The replica is not called again. */
    void release() {
        listening.close();
        if (state == State.ASKED || state == State.FOLLOWING) {
            state = State.FOLLOWING;
            unsubscribe(false);
        }
        released = true;
        takeInbox(); // drops the waiting messages and returns their credit
    }
}
