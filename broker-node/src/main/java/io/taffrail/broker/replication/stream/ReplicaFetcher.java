// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.grpc.Status;
import io.taffrail.broker.replication.api.ReplicationTarget;
import io.taffrail.broker.transport.stream.StreamThread;
import io.taffrail.model.Backoff;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches from one leader for this broker's follower replicas, either for the in-sync ones or for
 * those that catch up. It keeps one call open while there are replicas to follow, and reconnects
 * after a pause when the call breaks or falls silent (P12). Methods run on its {@link
 * StreamThread}, unless a comment says otherwise.
 */
final class ReplicaFetcher {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaFetcher.class);
    private static final Backoff BACKOFF =
            new Backoff(Duration.ofMillis(50), Duration.ofSeconds(1));
    private static final long TICK_MS = 100;

    private final FetcherEnvironment environment;
    private final FetcherLimits limits;
    private final ReplicaFetchers owner;
    private final int leaderId;
    private final ReplicationTrafficClass traffic;
    private final StreamThread thread;
    private final Map<Integer, FetcherSlot> slots = new LinkedHashMap<>();
    private final Set<FetcherSlot> busy = new LinkedHashSet<>(); // only these get ticks
    private int nextSlot;
    private Optional<FetcherCall> call = Optional.empty();
    private boolean pausing; // before the next attempt to connect
    private int pauses; // since the last success
    private Future<?> ticking; // null if there is no replica to follow
    private boolean closed;

    /** Written on the fetcher's thread, and read by any thread. */
    private volatile boolean following;

    private volatile long heardNanos;

    ReplicaFetcher(
            FetcherEnvironment environment,
            FetcherLimits limits,
            ReplicaFetchers owner,
            int leaderId,
            ReplicationTrafficClass traffic) {
        this.environment = environment;
        this.limits = limits;
        this.owner = owner;
        this.leaderId = leaderId;
        this.traffic = traffic;
        this.thread = StreamThread.on(environment.loopOf(leaderId, traffic));
    }

    int leaderId() {
        return leaderId;
    }

    ReplicationTrafficClass traffic() {
        return traffic;
    }

    FetcherEnvironment environment() {
        return environment;
    }

    FetcherLimits limits() {
        return limits;
    }

    /** Returns the executor for the listeners of calls. */
    Executor thread() {
        return thread;
    }

    /** Returns whether there is a replica to follow. From any thread. */
    boolean isFollowing() {
        return following;
    }

    /** Returns whether the leader has been silent for too long. From any thread. */
    boolean isUnreachable() {
        return nanoTime() - heardNanos >= limits.unreachable().toNanos();
    }

    long nanoTime() {
        return environment.clock().nanoTime();
    }

    /** Runs the task on the fetcher's thread. From any thread. */
    void later(Runnable task) {
        thread.execute(task);
    }

    /** Runs the task before the next one, at the latest at the next tick. From any thread. */
    void beforeNext(Runnable task) {
        thread.executeBeforeNext(task);
    }

    // Replicas

    /** Adds a replica. From any thread. */
    void follow(ReplicationTarget target) {
        later(() -> add(target));
    }

    private void add(ReplicationTarget target) {
        if (closed || target.isOver()) {
            return;
        }
        if (slots.isEmpty()) {
            heardNanos = nanoTime(); // the leader could not send anything before
            following = true;
            pauses = 0;
            pausing = false; // earlier failures do not matter now
            startTicking();
        }
        FetcherSlot slot = new FetcherSlot(this, nextSlot++, target);
        slots.put(slot.number(), slot);
        busy.add(slot);
        slot.listen();
        if (call.isPresent()) {
            slot.begin();
        } else if (!pausing) {
            connect();
        }
    }

    /** Removes a slot, whose target is not called again. */
    void remove(FetcherSlot slot) {
        slot.release();
        slots.remove(slot.number());
        busy.remove(slot);
        if (slots.isEmpty()) {
            following = false;
            hangUp();
            ticking.cancel(false);
        }
    }

    /** Called when an idle slot needs ticks again. */
    void resume(FetcherSlot slot) {
        busy.add(slot);
    }

    /** Passes the replica of a slot to the stream of its present class of traffic. */
    void move(FetcherSlot slot) {
        remove(slot);
        owner.follow(slot.target());
    }

    /** Returns the current call, or empty while there is none. */
    Optional<FetcherCall> call() {
        return call;
    }

    Optional<FetcherSlot> slot(int number) {
        return Optional.ofNullable(slots.get(number));
    }

    // The call

    private void connect() {
        try {
            call =
                    environment
                            .leaders()
                            .find(leaderId, traffic, environment.loopOf(leaderId, traffic))
                            .map(channel -> FetcherCall.start(this, channel));
        } catch (Throwable e) {
            LOG.error("cannot open a replication stream from broker {}; trying again", leaderId, e);
        }
        if (call.isPresent()) {
            slots.values().forEach(FetcherSlot::begin);
        } else {
            pause();
        }
    }

    private void pause() {
        pausing = true;
        pauses++;
        schedule(
                () -> {
                    pausing = false;
                    if (!closed && !slots.isEmpty() && call.isEmpty()) {
                        connect();
                    }
                },
                BACKOFF.withJitterAfter(pauses, environment.random().nextDouble()));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // a late run has no effect
    private void schedule(Runnable task, Duration delay) {
        environment.timer().schedule(() -> later(task), delay.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Called when the leader has sent a message. */
    void heard() {
        heardNanos = nanoTime();
        pauses = 0;
    }

    /** Called when a call has ended, for any reason. */
    void ended(FetcherCall which, Status why) {
        if (call.filter(current -> current == which).isEmpty()) {
            return;
        }
        LOG.debug("the {} stream from broker {} ended: {}", traffic, leaderId, why);
        call = Optional.empty();
        slots.values().forEach(FetcherSlot::disconnected);
        if (!closed && !slots.isEmpty()) {
            pause();
        }
    }

    private void hangUp() {
        Optional<FetcherCall> last = call;
        call = Optional.empty();
        last.ifPresent(current -> current.cancel("there are no replicas to follow"));
    }

    // Timeouts and the end

    private void startTicking() {
        ticking =
                environment
                        .timer()
                        .scheduleWithFixedDelay(
                                () -> later(this::tick), TICK_MS, TICK_MS, TimeUnit.MILLISECONDS);
    }

    private void tick() {
        if (closed) {
            return;
        }
        call.ifPresent(FetcherCall::tick);
        long now = nanoTime();
        for (FetcherSlot slot : List.copyOf(busy)) {
            if (slot.target().isOver()) {
                remove(slot);
            } else if (slot.belongsElsewhere(now)) {
                slot.moveSoon();
            } else if (slot.rest()) {
                busy.remove(slot);
            } else {
                slot.tick(now);
            }
        }
    }

    /** Removes all replicas and ends the call. From any thread. */
    void close() {
        later(() -> {
            closed = true;
            new ArrayList<>(slots.values()).forEach(this::remove);
        });
    }
}
