// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.backups.store;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.TierTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerTiers;
import io.taffrail.api.internal.v1.TierCommand;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.broker.transport.stream.CombinedFutures;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.TieredStorageMetadata;
import io.taffrail.tier.bucket.ParallelStoreRequests;
import io.taffrail.tier.bucket.StoreMarker;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.RetryingStore;
import io.taffrail.tier.store.StoreException;
import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks, before tiering or backups are turned on, that all live brokers reach the same object
 * store and may do everything there (S13). So the operator learns of a wrong bucket, key or
 * permission at once. Thread-safe.
 */
public final class ObjectStoreCheck {
    private static final Logger LOG = LoggerFactory.getLogger(ObjectStoreCheck.class);
    private static final Duration AT_MOST = Duration.ofSeconds(20);

    private final ClusterView view;
    private final ControllerRequests controller;
    private final TierAccess access;

    private record Marker(UUID storeId, boolean isNew) {}

    public ObjectStoreCheck(ClusterView view, ControllerRequests controller, TierAccess access) {
        this.view = view;
        this.controller = controller;
        this.access = access;
    }

    /**
     * Completes when the cluster has a store that works. Fails with the refusal for the client.
     *
     * @param atMost time that is left of the client's call
     */
    public CompletableFuture<Void> admit(boolean validateOnly, Duration atMost) {
        return admit(validateOnly, false, atMost);
    }

    /**
     * Completes when the cluster has a store that works.
     *
     * @param givesUpPoints whether a store that lacks the cluster's recovery points is accepted
     */
    public CompletableFuture<Void> admit(
            boolean validateOnly, boolean givesUpPoints, Duration atMost) {
        MetadataImage image = view.image();
        refuseInRehearsal(image);
        Duration patience = Collections.min(List.of(AT_MOST, atMost.multipliedBy(3).dividedBy(4)));
        return within(
                ParallelStoreRequests.call(
                                image.tiers(),
                                tiers -> marker(tiers, givesUpPoints),
                                access.threads())
                        .thenCompose(marker ->
                                probeAll(
                                                image,
                                                marker.storeId,
                                                patience.multipliedBy(3).dividedBy(4))
                                        .thenCompose(failure ->
                                                conclude(marker, failure, validateOnly, atMost))),
                patience);
    }

    /** Turns a failure of the store into a refusal, also if the store does not answer in time. */
    public <T> CompletableFuture<T> within(CompletableFuture<T> request, Duration atMost) {
        return new TimeLimit(access.timer(), atMost)
                .orElse(request.handle((_, _) -> true), false)
                .thenCompose(inTime ->
                        inTime ? request : CompletableFuture.failedFuture(noAnswer(atMost)))
                .exceptionallyCompose(thrown -> CompletableFuture.failedFuture(forClient(thrown)));
    }

    private StatusRuntimeException noAnswer(Duration waited) {
        return refusal(
                "the object store %s has not answered within %d s"
                        .formatted(access.store().location(), waited.toSeconds()));
    }

    private static Throwable forClient(Throwable thrown) {
        return Futures.causeOf(thrown) instanceof IOException e
                ? refusal("this broker cannot use the object store: " + e.getMessage())
                : thrown;
    }

    /**
     * Returns the id to look for. A new one is random, because brokers with separate directories
     * would all have a fixed one after some attempts.
     */
    private Marker marker(TieredStorageMetadata tiers, boolean givesUpPoints)
            throws StoreException {
        ObjectStore store = RetryingStore.withoutPauses(access.store());
        if (tiers.storeId().isPresent()
                && (!tiers.topics().isEmpty()
                        || StoreMarker.isListed(store, tiers.storeId().get()))) {
            return new Marker(tiers.storeId().get(), false);
        }
        if (!givesUpPoints
                && (!tiers.backups().points().isEmpty() || tiers.backups().keepsOrigin())) {
            throw new StoreException(
                    StoreException.Kind.REFUSED,
                    "it lacks the cluster's recovery points. Mount the right store, correct tier.store, or give those points up with 'taffrail backup now --new-store'. The store is "
                            + store.location());
        }
        UUID storeId = access.ids().get();
        StoreMarker.create(store, storeId);
        return new Marker(storeId, true);
    }

    private CompletableFuture<Optional<String>> probeAll(
            MetadataImage image, UUID storeId, Duration atMost) {
        List<CompletableFuture<Optional<String>>> answers =
                image.brokers().stream()
                        .filter(BrokerEntry::active)
                        .map(broker ->
                                access.probes()
                                        .ask(broker, storeId, atMost)
                                        .thenApply(failure ->
                                                failure.map(why ->
                                                        "broker %d cannot use the object store: %s"
                                                                .formatted(
                                                                        broker.brokerId(), why))))
                        .toList();
        return CombinedFutures.list(answers)
                .thenApply(failures -> failures.stream().flatMap(Optional::stream).findFirst());
    }

    private CompletableFuture<Void> conclude(
            Marker marker, Optional<String> failure, boolean validateOnly, Duration atMost) {
        if (marker.isNew && (failure.isPresent() || validateOnly)) {
            access.threads().execute(() -> delete(marker.storeId));
        }
        if (failure.isPresent()) {
            return CompletableFuture.failedFuture(refusal(failure.get()));
        }
        if (!marker.isNew || validateOnly) {
            return CompletableFuture.completedFuture(null);
        }
        return controller
                .administer(
                        request(
                                TierCommand.newBuilder()
                                        .setAdoptStoreId(TierTranslator.toProto(marker.storeId)),
                                false),
                        atMost)
                .thenAccept(adopted -> {});
    }

    private void delete(UUID storeId) {
        try {
            StoreMarker.delete(access.store(), storeId);
        } catch (StoreException e) {
            LOG.debug("an unused marker stays in the object store", e);
        }
    }

    public static AdministerRequest request(TierCommand.Builder command, boolean validateOnly) {
        return AdministerRequest.newBuilder()
                .setTier(
                        AdministerTiers.newBuilder()
                                .setCommand(command)
                                .setValidateOnly(validateOnly))
                .build();
    }

    public static StatusRuntimeException refusal(String message) {
        return StatusTranslator.toException(
                LogFailure.of(LogError.INVALID_CONFIG, message).inField("configs"));
    }

    /** Refuses a request that would write to the store (B15). */
    public static void refuseInRehearsal(MetadataImage image) {
        if (image.tiers().backups().isRehearsal()) {
            throw refusal(
                    "this cluster is a rehearsal of a restore, so it never writes to the object store");
        }
    }
}
