// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.MetadataChange;
import io.taffrail.api.v1.FinalizeFeatureLevelRequest;
import io.taffrail.api.v1.FinalizeFeatureLevelResponse;
import io.taffrail.broker.admin.requests.CallDeadline;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.broker.state.metadata.NoMetadataError;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.FeatureLevel;
import java.time.Duration;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;

/**
 * Method of AdminService that raises the cluster's feature level. The active controller decides.
 */
public final class FeatureLevelMethod {
    private static final Duration AT_MOST = Duration.ofSeconds(30);

    private final ClusterView view;
    private final ControllerRequests controller;

    public FeatureLevelMethod(ClusterView view, ControllerRequests controller) {
        this.view = view;
        this.controller = controller;
    }

    public CompletableFuture<FinalizeFeatureLevelResponse> raise(
            FinalizeFeatureLevelRequest request) {
        return controller
                .administer(
                        AdministerRequest.newBuilder().setFinalizeFeatureLevel(request).build(),
                        CallDeadline.remaining(AT_MOST))
                .thenApply(this::response)
                .thenApply(this::requireComplete);
    }

    /** Refuses the success of an older controller, which knows no level above its own. */
    private FinalizeFeatureLevelResponse requireComplete(FinalizeFeatureLevelResponse response) {
        if (response.getFeatureLevel() < FeatureLevel.MAX) {
            NoMetadataError.refuse(view.image());
            throw controllerTooOld();
        }
        return response;
    }

    private StatusRuntimeException controllerTooOld() {
        OptionalInt active = view.activeControllerId();
        return StatusTranslator.toException(
                LogFailure.of(
                        LogError.NODE_TOO_OLD,
                        ("the active controller%s runs an older version of Taffrail, so the cluster has"
                                        + " feature level %d instead of %d. Upgrade all nodes first")
                                .formatted(
                                        active.isPresent()
                                                ? ", node " + active.getAsInt() + ","
                                                : "",
                                        view.image().featureLevel(),
                                        FeatureLevel.MAX)));
    }

    private FinalizeFeatureLevelResponse response(AdministerResponse done) {
        return done.getChangesList().stream()
                .filter(MetadataChange::hasFeatureLevel)
                .findFirst()
                .map(change ->
                        FinalizeFeatureLevelResponse.newBuilder()
                                .setFeatureLevel(change.getFeatureLevel())
                                .setRaised(true)
                                .build())
                .orElseGet(() ->
                        FinalizeFeatureLevelResponse.newBuilder()
                                .setFeatureLevel(view.image().featureLevel())
                                .build());
    }
}
