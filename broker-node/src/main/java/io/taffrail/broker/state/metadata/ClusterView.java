// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import io.taffrail.broker.ListenerRegistration;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** Metadata of the cluster, as far as this broker knows it. Thread-safe. No method blocks. */
public interface ClusterView {
    /**
     * Returns the newest image in effect on this broker: the partitions that it places here are
     * open.
     */
    MetadataImage image();

    /** Returns the cluster's id, or an empty text until this broker has joined the cluster. */
    String clusterId();

    /** Returns the node id of the active controller, or empty if it is unknown. */
    OptionalInt activeControllerId();

    /**
     * Calls {@code listener} with each new image, in order, once it is in effect. The listener must
     * not block.
     */
    ListenerRegistration subscribe(Consumer<MetadataImage> listener);

    /**
     * Calls {@code listener} when no controller has answered this broker for the session timeout,
     * and repeats this until one answers. Other brokers may lead this broker's partitions by then.
     * The listener must not block.
     */
    ListenerRegistration whenOutOfTouch(Runnable listener);

    /**
     * Completes with the first image for which {@code condition} holds, or with the newest one
     * after {@code atMost}. Never fails.
     */
    CompletableFuture<MetadataImage> await(Predicate<MetadataImage> condition, Duration atMost);

    /** Completes with the first image at or above {@code version}, as {@link #await} does. */
    default CompletableFuture<MetadataImage> await(MetadataVersion version, Duration atMost) {
        return await(image -> image.version().isAtLeast(version), atMost);
    }

    /**
     * Asks the active controller for its commit index, and completes when the metadata up to there
     * is in effect on this broker. Completes with the newest image after {@code atMost}, also if
     * there is no controller.
     */
    CompletableFuture<MetadataImage> catchUp(Duration atMost);

    /**
     * Does the same as {@link #catchUp}, but completes with empty if that did not succeed within
     * {@code atMost}. Callers that tell a client "this does not exist" need to know that the image
     * was not out of date. Never fails.
     */
    CompletableFuture<Optional<MetadataImage>> confirmed(Duration atMost);
}
