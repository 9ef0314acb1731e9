// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CreateRecoveryPointRequest;
import io.taffrail.api.v1.CreateRecoveryPointResponse;
import io.taffrail.api.v1.DescribeClusterRequest;
import io.taffrail.api.v1.DescribeClusterResponse;
import io.taffrail.api.v1.ListRecoveryPointsRequest;
import io.taffrail.api.v1.ListRecoveryPointsResponse;
import io.taffrail.api.v1.RecoveryPoint;
import io.taffrail.api.v1.RestoreClusterRequest;
import io.taffrail.api.v1.RestoreClusterResponse;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.UnaryCall;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/** Calls about recovery points, for the command line. Thread-safe. */
public final class BackupCalls {
    private final Connection connection;

    BackupCalls(Connection connection) {
        this.connection = connection;
    }

    public CompletableFuture<ListRecoveryPointsResponse> list() {
        return UnaryCall.read(
                connection,
                AdminServiceGrpc.getListRecoveryPointsMethod(),
                ListRecoveryPointsRequest.getDefaultInstance(),
                "cannot list the recovery points");
    }

    public CompletableFuture<RecoveryPoint> create(CreateRecoveryPointRequest request) {
        return UnaryCall.write(
                        connection,
                        AdminServiceGrpc.getCreateRecoveryPointMethod(),
                        request,
                        "cannot back up the cluster")
                .thenApply(CreateRecoveryPointResponse::getPoint);
    }

    /** Is retried like a read, because a second call continues the restore of a cluster. */
    public CompletableFuture<Reply<RestoreClusterResponse>> restore(RestoreClusterRequest request) {
        boolean isRepeatable = request.getValidateOnly() || request.getTopic().isEmpty();
        return (isRepeatable
                        ? UnaryCall.read(
                                connection,
                                AdminServiceGrpc.getRestoreClusterMethod(),
                                request,
                                "cannot restore")
                        : UnaryCall.write(
                                connection,
                                AdminServiceGrpc.getRestoreClusterMethod(),
                                request,
                                "cannot restore"))
                .thenApply(answer -> Reply.of(answer, Function.identity()));
    }

    /**
     * Completes with the cluster's description, which has its health and the progress of restores.
     */
    public CompletableFuture<DescribeClusterResponse> progress() {
        return UnaryCall.read(
                connection,
                AdminServiceGrpc.getDescribeClusterMethod(),
                DescribeClusterRequest.newBuilder().setIncludeVerdict(true).build(),
                "cannot describe the cluster");
    }
}
