// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.testing;

import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Cluster metadata that a test sets. Thread-safe. */
public final class FakeClusterView implements ClusterView {
    private final List<Runnable> outOfTouch = new CopyOnWriteArrayList<>();
    public static final String CLUSTER_ID = "8d3f1a52-9e0b-4c6d-a1f7-2b5c7e904d13";

    private final List<Consumer<MetadataImage>> listeners = new CopyOnWriteArrayList<>();
    private volatile MetadataImage image = MetadataImage.EMPTY;
    private volatile OptionalInt activeControllerId = OptionalInt.empty();
    private volatile boolean confirmed = true;
    private final AtomicReference<Optional<MetadataImage>> missed =
            new AtomicReference<>(Optional.empty());

    public void set(MetadataImage newer) {
        image = newer;
        listeners.forEach(listener -> listener.accept(newer));
    }

    /** Sets the image that the broker has only once it has caught up with the controller. */
    public void setMissed(MetadataImage newer) {
        missed.set(Optional.of(newer));
    }

    /** Applies changes to the current image. */
    public void apply(MetadataChange... changes) {
        MetadataImage changed = image;
        for (MetadataChange change : changes) {
            changed = changed.apply(change);
        }
        set(changed);
    }

    public void setActiveController(OptionalInt nodeId) {
        activeControllerId = nodeId;
    }

    @Override
    public MetadataImage image() {
        return image;
    }

    @Override
    public String clusterId() {
        return CLUSTER_ID;
    }

    @Override
    public OptionalInt activeControllerId() {
        return activeControllerId;
    }

    @Override
    public ListenerRegistration subscribe(Consumer<MetadataImage> listener) {
        Consumer<MetadataImage> own =
                new Consumer<>() { // a new object, because lambdas may be shared
                    @Override
                    public void accept(MetadataImage newer) {
                        listener.accept(newer);
                    }
                };
        listeners.add(own);
        return () -> listeners.remove(own);
    }

    /** Returns the number of current subscriptions. */
    public int listenerCount() {
        return listeners.size();
    }

    @Override
    public ListenerRegistration whenOutOfTouch(Runnable listener) {
        outOfTouch.add(listener);
        return () -> outOfTouch.remove(listener);
    }

    /** Simulates that no controller answers. */
    public void loseControllers() {
        outOfTouch.forEach(Runnable::run);
    }

    @Override
    public CompletableFuture<MetadataImage> await(
            Predicate<MetadataImage> condition, Duration atMost) {
        CompletableFuture<MetadataImage> found = new CompletableFuture<>();
        Consumer<MetadataImage> look =
                newer -> {
                    if (condition.test(newer)) {
                        found.complete(newer);
                    }
                };
        listeners.add(look);
        look.accept(image);
        return found.copy()
                .orTimeout(atMost.toNanos(), TimeUnit.NANOSECONDS)
                .exceptionally(timedOut -> image)
                .whenComplete((newest, thrown) -> listeners.remove(look));
    }

    /** Sets whether a controller answers and confirms that the image is the newest. */
    public void setConfirmed(boolean confirmed) {
        this.confirmed = confirmed;
    }

    @Override
    public CompletableFuture<MetadataImage> catchUp(Duration atMost) {
        missed.getAndSet(Optional.empty()).ifPresent(this::set);
        return CompletableFuture.completedFuture(image);
    }

    @Override
    public CompletableFuture<Optional<MetadataImage>> confirmed(Duration atMost) {
        return CompletableFuture.completedFuture(confirmed ? Optional.of(image) : Optional.empty());
    }
}
