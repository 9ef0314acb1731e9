// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import io.taffrail.broker.ListenerRegistration;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds this broker's current copy of the cluster's metadata, and notifies the listeners and
 * callers that wait for a newer one. Thread-safe, but only {@link MetadataFollower} publishes
 * images, one after the other.
 */
public final class ClusterState implements ClusterView {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterState.class);

    private record Waiter(
            Predicate<MetadataImage> condition, CompletableFuture<MetadataImage> found) {}

    private final ScheduledExecutorService timer;
    private final Supplier<OptionalInt> activeController;
    private final List<Waiter> waiters = new ArrayList<>(); // guarded by itself
    private final Map<Long, Consumer<MetadataImage>> watchers =
            new ConcurrentSkipListMap<>(); // called in the order of their subscriptions
    private final Map<Long, Runnable> outOfTouchListeners = new ConcurrentSkipListMap<>();
    private final AtomicLong nextWatcher = new AtomicLong();
    private volatile MetadataImage image = MetadataImage.EMPTY;
    private volatile String clusterId = "";
    private volatile Supplier<CompletableFuture<Long>> commitIndex =
            () -> CompletableFuture.completedFuture(0L);

    public ClusterState(ScheduledExecutorService timer, Supplier<OptionalInt> activeController) {
        this.timer = timer;
        this.activeController = activeController;
    }

    /**
     * Sets how to ask the active controller for its commit index. The future is cancelled if it is
     * late.
     */
    public void askCommitIndexBy(Supplier<CompletableFuture<Long>> question) {
        commitIndex = question;
    }

    public void joined(String id) {
        clusterId = id;
    }

    /**
     * Publishes the next image, which is in effect now.
     *
     * @param changed false if only its version differs
     */
    void publish(MetadataImage next, boolean changed) {
        image = next;
        if (changed) {
            watchers.values().forEach(watcher -> tell(watcher, next));
        }
        List<Waiter> satisfied = new ArrayList<>();
        synchronized (waiters) {
            for (Iterator<Waiter> each = waiters.iterator(); each.hasNext(); ) {
                Waiter waiter = each.next();
                if (waiter.condition.test(next)) {
                    each.remove();
                    satisfied.add(waiter);
                }
            }
        }
        satisfied.forEach(waiter -> waiter.found.complete(next));
    }

    private static void tell(Consumer<MetadataImage> watcher, MetadataImage next) {
        try {
            watcher.accept(next);
        } catch (RuntimeException | Error e) {
            // The other listeners are called all the same.
            LOG.error("a listener failed to handle new metadata", e);
        }
    }

    @Override
    public MetadataImage image() {
        return image;
    }

    @Override
    public String clusterId() {
        return clusterId;
    }

    @Override
    public OptionalInt activeControllerId() {
        return activeController.get();
    }

    @Override
    public ListenerRegistration subscribe(Consumer<MetadataImage> listener) {
        long number = nextWatcher.incrementAndGet();
        watchers.put(number, listener);
        return () -> watchers.remove(number);
    }

    @Override
    public ListenerRegistration whenOutOfTouch(Runnable listener) {
        long number = nextWatcher.incrementAndGet();
        outOfTouchListeners.put(number, listener);
        return () -> outOfTouchListeners.remove(number);
    }

    /** Called when no controller has answered for the session timeout. */
    public void outOfTouch() {
        outOfTouchListeners.values().forEach(listener -> tell(_ -> listener.run(), image));
    }

    @Override
    public CompletableFuture<MetadataImage> await(
            Predicate<MetadataImage> condition, Duration atMost) {
        Waiter waiter = new Waiter(condition, new CompletableFuture<>());
        synchronized (waiters) {
            if (!condition.test(image)) {
                waiters.add(waiter);
                after(atMost, () -> giveUp(waiter));
                return waiter.found;
            }
        }
        return CompletableFuture.completedFuture(image);
    }

    private void giveUp(Waiter waiter) {
        boolean waiting;
        synchronized (waiters) {
            waiting = waiters.remove(waiter);
        }
        if (waiting) {
            waiter.found.complete(image);
        }
    }

    @Override
    public CompletableFuture<MetadataImage> catchUp(Duration atMost) {
        return confirmed(atMost).thenApply(confirmed -> confirmed.orElse(image));
    }

    @Override
    public CompletableFuture<Optional<MetadataImage>> confirmed(Duration atMost) {
        CompletableFuture<Long> question = commitIndex.get();
        CompletableFuture<Optional<MetadataImage>> confirmed =
                question.thenCompose(index -> {
                    Predicate<MetadataImage> caughtUp = now -> now.version().index() >= index;
                    return await(caughtUp, atMost)
                            .thenApply(now -> Optional.of(now).filter(caughtUp));
                });
        after(
                atMost,
                () -> {
                    confirmed.complete(Optional.empty());
                    question.cancel(false);
                });
        return confirmed.exceptionally(failure -> Optional.empty());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the event completes a future
    private void after(Duration delay, Runnable event) {
        timer.schedule(event, delay.toNanos(), TimeUnit.NANOSECONDS);
    }
}
