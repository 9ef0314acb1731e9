// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.grpc.ServerServiceDefinition;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.EpochServiceGrpc;
import io.taffrail.api.internal.v1.ListEpochsRequest;
import io.taffrail.api.internal.v1.ListEpochsResponse;
import io.taffrail.api.internal.v1.ProgressTarget;
import io.taffrail.broker.replication.ReplicaSupervisor;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Serves EpochService, which tells another broker the leader epochs of this broker's replicas. A
 * leader learns from the answer whether it has been replaced (P30).
 */
public final class EpochMethod {
    private static final int NO_REPLICA = -1;

    private final ReplicaSupervisor replicas;

    public EpochMethod(ReplicaSupervisor replicas) {
        this.replicas = replicas;
    }

    public ServerServiceDefinition service() {
        return MethodDefinitions.service(
                EpochServiceGrpc.getServiceDescriptor(),
                List.of(
                        MethodDefinitions.unary(
                                EpochServiceGrpc.getListEpochsMethod(), this::list)));
    }

    /** Asks the replicas, because they act in a new epoch before its image is published. */
    private CompletableFuture<ListEpochsResponse> list(ListEpochsRequest request) {
        ListEpochsResponse.Builder response = ListEpochsResponse.newBuilder();
        for (ProgressTarget target : request.getPartitionsList()) {
            response.addLeaderEpochs(
                    replicas.leaderEpoch(
                                    TopicIdTranslator.toModel(target.getTopicId()),
                                    target.getPartition())
                            .orElse(NO_REPLICA));
        }
        return CompletableFuture.completedFuture(response.build());
    }
}
