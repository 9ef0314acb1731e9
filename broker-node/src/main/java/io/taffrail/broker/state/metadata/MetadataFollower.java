// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.metadata;

import io.grpc.Status;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.internal.v1.MetadataServiceGrpc;
import io.taffrail.api.internal.v1.WatchMetadataRequest;
import io.taffrail.api.internal.v1.WatchMetadataResponse;
import io.taffrail.model.Clock;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Client of the controllers' metadata feed. It applies each image, then publishes it. Any
 * controller serves the feed, and the follower leaves a silent one for the next (P6). It applies no
 * metadata that is older than the last image, or older than this broker's registration (P4).
 *
 * <p>Thread-safe. All work runs on the single thread of {@code executor}, which an {@link Effect}
 * may block. One message is requested at a time, and the others wait at the controller.
 */
public final class MetadataFollower implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MetadataFollower.class);
    private static final Duration SILENCE = Duration.ofSeconds(3);
    private static final Duration LOOK_FOR_SILENCE = Duration.ofMillis(500);
    private static final Duration BACK_OFF = Duration.ofMillis(100);
    private static final Duration COMPLETE_EVERY = Duration.ofMillis(500);
    private static final Duration CLOSE_AT_MOST = Duration.ofSeconds(10);

    /** Maximum time for one change. A broker that needs longer counts as hanging. */
    private static final Duration APPLYING_AT_MOST = Duration.ofMinutes(2);

    /** Component that applies metadata to this broker. Its methods may block. */
    public interface Effect {
        /** Applies a complete image. The changes since the last image are unknown. */
        void applyImage(MetadataImage image) throws IOException;

        /** Applies {@code image}, which results from the last image and {@code changes}. */
        void applyChanges(MetadataImage image, List<MetadataChange> changes) throws IOException;

        /**
         * Returns whether all of the last image is applied. Otherwise something is missing that
         * does not concern the rest, and {@link #complete} is called until this returns true.
         */
        boolean isComplete();

        /** Tries again to apply what is missing of the last image. */
        void complete() throws IOException;
    }

    private final int brokerId;
    private final ControllerChannels channels;
    private final ClusterState cluster;
    private final ControllerContact contact;
    private final Effect effect;
    private final MetadataImageRule images;
    private final Clock clock;
    private final ScheduledExecutorService executor;
    private volatile long heardNanos;
    private volatile boolean closed;
    private volatile boolean applying;

    // Used only on the executor's thread
    private final List<MetadataChange> gathered = new ArrayList<>();
    private final Set<String> told = new HashSet<>(); // reasons logged since the last metadata
    private long registered;
    private Feed feed; // null while there is none
    private MetadataStallDetector progress; // of the feed
    private boolean synced;
    private int turn;
    private boolean completing; // complete() is scheduled

    /**
     * Creates a follower. {@link #start} connects it.
     *
     * @param executor single thread that only this follower uses
     */
    public MetadataFollower(
            int brokerId,
            ControllerChannels channels,
            ClusterState cluster,
            ControllerContact contact,
            Effect effect,
            MetadataImageRule images,
            Clock clock,
            ScheduledExecutorService executor) {
        this.brokerId = brokerId;
        this.channels = channels;
        this.cluster = cluster;
        this.contact = contact;
        this.effect = effect;
        this.images = images;
        this.clock = clock;
        this.executor = executor;
    }

    /**
     * Starts to follow the feed.
     *
     * @param registration index of this broker's registration in the controllers' log
     */
    public void start(long registration) {
        execute(() -> {
            registered = registration;
            connect();
        });
    }

    private void connect() {
        if (closed) {
            return;
        }
        gathered.clear();
        WatchMetadataRequest.Builder request =
                WatchMetadataRequest.newBuilder()
                        .setClusterId(cluster.clusterId())
                        .setBrokerId(brokerId);
        if (synced) {
            request.setApplied(MetadataTranslator.toProto(cluster.image().version()));
        }
        heardNanos = clock.nanoTime();
        progress = new MetadataStallDetector(heardNanos);
        feed = new Feed(nextController());
        lookForSilence(feed); // before the call, which may throw: this opens the next feed
        MetadataServiceGrpc.newStub(channels.channel(feed.controller))
                .watchMetadata(request.build(), feed);
    }

    private int nextController() {
        List<Integer> ids = channels.ids();
        return ids.get(turn++ % ids.size());
    }

    private void lookForSilence(Feed watched) {
        later(
                LOOK_FOR_SILENCE,
                () -> {
                    if (watched != feed) {
                        return;
                    }
                    long now = clock.nanoTime();
                    if (now - heardNanos > SILENCE.toNanos()) {
                        leave("it does not answer");
                    } else if (channels.ids().size() > 1
                            && progress.isStuck(now, cluster.image().version().index(), contact)) {
                        leave("it sends nothing new, and other controllers may be further");
                    } else {
                        if (synced) {
                            completeLater(); // work may become due without new metadata
                        }
                        lookForSilence(watched);
                    }
                });
    }

    /**
     * Leaves this controller, and connects to the next one after a short pause. Logs each reason
     * once until metadata arrives.
     */
    private void leave(String why) {
        String text = "leaving the metadata feed of controller " + feed.controller + ": " + why;
        if (told.add(text)) {
            LOG.info(text);
        }
        feed.cancel();
        feed = null;
        later(BACK_OFF, this::connect);
    }

    @SuppressWarnings("FutureReturnValueIgnored") // the event handles its own failures
    private void later(Duration delay, Runnable event) {
        try {
            executor.schedule(event, delay.toNanos(), TimeUnit.NANOSECONDS);
        } catch (RejectedExecutionException e) {
            LOG.debug("the broker has stopped, so it no longer follows the metadata", e);
        }
    }

    private void execute(Runnable event) {
        try {
            executor.execute(event);
        } catch (RejectedExecutionException e) {
            LOG.debug("the broker has stopped, so it no longer follows the metadata", e);
        }
    }

    /** Stream of metadata from one controller. */
    private final class Feed
            implements ClientResponseObserver<WatchMetadataRequest, WatchMetadataResponse> {
        private final int controller;
        private ClientCallStreamObserver<WatchMetadataRequest> call; // null if it did not start

        private Feed(int controller) {
            this.controller = controller;
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<WatchMetadataRequest> starting) {
            call = starting;
            call.disableAutoRequestWithInitial(1);
        }

        @Override
        public void onNext(WatchMetadataResponse response) {
            heardNanos = clock.nanoTime();
            execute(() -> arrived(this, response));
        }

        @Override
        public void onError(Throwable failure) {
            execute(() -> ended(this, "the connection failed: " + Status.fromThrowable(failure)));
        }

        @Override
        public void onCompleted() {
            execute(() -> ended(this, "it ended the stream"));
        }

        private void cancel() {
            if (call != null) {
                call.cancel("switching to another controller", null);
            }
        }
    }

    private void arrived(Feed from, WatchMetadataResponse response) {
        if (from != feed || closed) {
            return;
        }
        heardNanos = clock.nanoTime();
        MetadataVersion version = MetadataTranslator.toModel(response.getVersion());
        if (isBehind(version, response)) {
            // This is normal while controllers start or elect a leader.
            leave("it is behind this broker, and still catching up");
            return;
        }
        applying = true; // this may take long
        try {
            take(version, response);
            completeLater();
            from.call.request(1);
        } catch (IOException | RuntimeException | Error e) { // such as a lack of direct memory
            LOG.error(
                    "cannot apply metadata {} of controller {}; trying again with the next"
                            + " controller. Partitions that it changes are not served here until it"
                            + " succeeds",
                    version,
                    from.controller,
                    e);
            leave("its metadata could not be applied");
        } finally {
            heardNanos = clock.nanoTime();
            applying = false;
        }
    }

    private void completeLater() {
        if (!completing && !effect.isComplete()) {
            completing = true;
            later(COMPLETE_EVERY, this::complete);
        }
    }

    private void complete() {
        completing = false;
        if (closed) {
            return;
        }
        long silentNanos = clock.nanoTime() - heardNanos;
        applying = true;
        try {
            effect.complete();
            cluster.publish(cluster.image(), false); // wakes requests that wait for a replica
        } catch (IOException | RuntimeException | Error e) {
            LOG.error("cannot apply the rest of the metadata; trying again", e);
        } finally {
            heardNanos = clock.nanoTime() - silentNanos; // do not count applying as silence
            applying = false;
        }
        completeLater();
    }

    private void ended(Feed ended, String why) {
        if (ended == feed && !closed) {
            leave(why);
        }
    }

    /**
     * Returns whether metadata is being applied now, which may take long if it creates many logs.
     * False if it has taken longer than {@link #APPLYING_AT_MOST}.
     */
    public boolean isApplying() {
        return applying && clock.nanoTime() - heardNanos <= APPLYING_AT_MOST.toNanos();
    }

    /**
     * Returns whether a controller is behind this broker: its metadata is older than the applied
     * one, or does not contain this broker's registration yet (P4).
     */
    private boolean isBehind(MetadataVersion version, WatchMetadataResponse response) {
        return version.compareTo(cluster.image().version()) < 0
                || (response.hasImage() && !images.counts(version, registered));
    }

    private void take(MetadataVersion version, WatchMetadataResponse response) throws IOException {
        switch (response.getKindCase()) {
            case IMAGE -> {
                if (response.getImage().getSequence() == 0) {
                    gathered.clear();
                }
                gather(response.getImage().getChangesList());
                if (response.getImage().getLast()) {
                    takeImage(version);
                }
            }
            case DELTA -> {
                if (response.getDelta().getSequence() == 0) {
                    gathered.clear();
                }
                gather(response.getDelta().getChangesList());
                if (response.getDelta().getLast()) {
                    takeChanges(version);
                }
            }
            case KIND_NOT_SET -> {
                if (synced) {
                    cluster.publish(cluster.image().at(version), false);
                    told.clear();
                }
            }
        }
    }

    private void gather(List<io.taffrail.api.internal.v1.MetadataChange> changes) {
        for (io.taffrail.api.internal.v1.MetadataChange change : changes) {
            MetadataTranslator.toModel(change).ifPresent(gathered::add);
        }
    }

    private void takeImage(MetadataVersion version) throws IOException {
        MetadataImage image = MetadataImage.EMPTY;
        for (MetadataChange change : gathered) {
            image = image.apply(change);
        }
        gathered.clear();
        image = image.at(version);
        effect.applyImage(image);
        synced = true;
        cluster.publish(image, true);
        told.clear();
    }

    private void takeChanges(MetadataVersion version) throws IOException {
        if (!synced) {
            throw new IOException(
                    "expected a complete image first, but the feed began with a change at "
                            + version);
        }
        MetadataImage image = cluster.image();
        for (MetadataChange change : gathered) {
            image = image.apply(change);
        }
        image = image.at(version);
        List<MetadataChange> changes = List.copyOf(gathered);
        gathered.clear();
        try {
            effect.applyChanges(image, changes);
        } catch (IOException | RuntimeException | Error e) {
            synced = false; // partly applied, which only a complete image can repair
            throw e;
        }
        cluster.publish(image, !changes.isEmpty());
        told.clear();
    }

    /** Stops following the feed. Completes when no metadata is being applied. */
    public CompletableFuture<Void> stop() {
        closed = true;
        CompletableFuture<Void> stopped = new CompletableFuture<>();
        try {
            executor.execute(() -> {
                if (feed != null) {
                    feed.cancel();
                    feed = null;
                }
                stopped.complete(null);
            });
        } catch (RejectedExecutionException e) {
            stopped.complete(null);
        }
        return stopped;
    }

    /**
     * Stops following the feed, and waits up to {@link #CLOSE_AT_MOST} until no metadata is being
     * applied.
     */
    @Override
    public void close() {
        try {
            stop().get(CLOSE_AT_MOST.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException | ExecutionException e) {
            LOG.warn("stopped waiting for metadata that is still being applied", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
