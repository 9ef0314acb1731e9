// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.PartitionProgress;
import io.taffrail.api.v1.DecommissionBrokerRequest;
import io.taffrail.api.v1.DecommissionBrokerResponse;
import io.taffrail.broker.admin.requests.CallDeadline;
import io.taffrail.broker.admin.requests.ChangeResult;
import io.taffrail.broker.admin.requests.PartitionOutcomes;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * AdminService.DecommissionBroker. The active controller moves the replicas away in the background.
 * Clients repeat the call to see the progress.
 */
public final class DecommissionMethod {
    private static final Duration AT_MOST = Duration.ofSeconds(30);

    private final ClusterView view;
    private final ControllerRequests controller;
    private final ProgressReports progress;

    public DecommissionMethod(
            ClusterView view, ControllerRequests controller, ProgressReports progress) {
        this.view = view;
        this.controller = controller;
        this.progress = progress;
    }

    public CompletableFuture<DecommissionBrokerResponse> decommission(
            DecommissionBrokerRequest request) {
        ReassignmentMethods.checkThrottle(
                request.hasThrottleBytesPerSecond(), request.getThrottleBytesPerSecond());
        AdministerRequest change =
                AdministerRequest.newBuilder().setDecommissionBroker(request).build();
        return controller
                .administer(change, CallDeadline.remaining(AT_MOST))
                .thenCompose(response -> status(request.getBrokerId(), response));
    }

    private CompletableFuture<DecommissionBrokerResponse> status(
            int brokerId, AdministerResponse answer) {
        MetadataImage image = view.image();
        List<PartitionEntry> held = new ArrayList<>();
        image.forEachPartition(
                partition -> partition.replicaOn(brokerId).ifPresent(here -> held.add(partition)));
        DecommissionBrokerResponse.Builder response =
                DecommissionBrokerResponse.newBuilder()
                        .setBroker(
                                BrokerChangeMethods.summary(
                                        image, brokerId, ChangeResult.of(answer)))
                        .setRemainingReplicaCount(held.size());
        answer.getStuckPartitionsList()
                .forEach(stuck -> response.addStuckPartitions(PartitionOutcomes.ref(stuck)));
        if (answer.hasDiskShortage()) {
            response.setDiskShortage(answer.getDiskShortage());
        }
        return progress.of(held)
                .thenApply(reports -> {
                    remaining(brokerId, held, reports).ifPresent(response::setRemainingBytes);
                    return response.build();
                });
    }

    /**
     * Returns the bytes that still have to be copied, or empty if a leader did not answer, because
     * a partial sum would be misleading.
     */
    private static OptionalLong remaining(
            int brokerId, List<PartitionEntry> held, ProgressReports.Reports reports) {
        long bytes = 0;
        for (PartitionEntry partition : held) {
            Optional<PartitionProgress> report = reports.of(partition);
            if (report.isEmpty()) {
                return OptionalLong.empty();
            }
            bytes +=
                    partition.removing().contains(brokerId)
                            ? ReassignmentCopyProgress.of(partition, report.get()).remainingBytes()
                            : report.get().getLogBytes(); // its reassignment has not started
        }
        return OptionalLong.of(bytes);
    }
}
