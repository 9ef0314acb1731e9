// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import io.taffrail.api.HealthVerdicts;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.DescribeBrokerRequest;
import io.taffrail.api.v1.DescribeClusterRequest;
import io.taffrail.api.v1.DescribeClusterResponse;
import io.taffrail.api.v1.DescribeQuorumRequest;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.client.admin.BrokerDescription;
import io.taffrail.client.admin.BrokerSetting;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.client.admin.ClusterUpdate;
import io.taffrail.client.admin.ClusterWatch;
import io.taffrail.client.admin.HealthVerdict;
import io.taffrail.client.admin.QuorumDescription;
import io.taffrail.client.connection.Connection;
import io.taffrail.client.connection.UnaryCall;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Admin calls that describe the cluster, its brokers and its controllers. */
public final class ClusterCalls {
    private static final long QUORUM_SECONDS = 5;

    private final Connection connection;

    ClusterCalls(Connection connection) {
        this.connection = connection;
    }

    public CompletableFuture<Reply<ClusterDescription>> describe() {
        return describe(false).thenApply(answer -> Reply.of(answer, ClusterValues::cluster));
    }

    private CompletableFuture<DescribeClusterResponse> describe(boolean withVerdict) {
        return UnaryCall.read(
                        connection,
                        AdminServiceGrpc.getDescribeClusterMethod(),
                        DescribeClusterRequest.newBuilder().setIncludeVerdict(withVerdict).build(),
                        "cannot describe the cluster")
                .thenApply(
                        answer -> {
                            connection.learnBrokers(ClusterValues.addresses(answer));
                            return answer;
                        });
    }

    public CompletableFuture<Reply<HealthVerdict>> describeHealth() {
        return describe(true)
                .thenCompose(this::withVerdict)
                .thenApply(answer -> Reply.of(answer, ClusterValues::verdict));
    }

    /** Adds the verdict if the broker has an earlier version. */
    private CompletableFuture<DescribeClusterResponse> withVerdict(
            DescribeClusterResponse cluster) {
        if (cluster.hasVerdict()) {
            return CompletableFuture.completedFuture(cluster);
        }
        DescribeQuorumResponse unknown = DescribeQuorumResponse.getDefaultInstance();
        CompletableFuture<DescribeQuorumResponse> quorum =
                cluster.hasActiveControllerId()
                        ? describeQuorum()
                                .thenApply(reply -> (DescribeQuorumResponse) reply.message())
                                .exceptionally(thrown -> unknown)
                                .completeOnTimeout(unknown, QUORUM_SECONDS, TimeUnit.SECONDS)
                        : CompletableFuture.completedFuture(unknown);
        return quorum.thenApplyAsync(
                found -> cluster.toBuilder().setVerdict(HealthVerdicts.of(cluster, found)).build(),
                connection::answer);
    }

    public CompletableFuture<List<Reply<BrokerSetting>>> settings(int brokerId) {
        return UnaryCall.read(
                        connection,
                        AdminServiceGrpc.getDescribeBrokerMethod(),
                        DescribeBrokerRequest.newBuilder()
                                .setBrokerId(brokerId)
                                .setIncludeSettings(true)
                                .build(),
                        "cannot read the settings of broker " + brokerId)
                .thenApply(
                        answer ->
                                Reply.each(
                                        answer.getBroker().getSettingsList(),
                                        ClusterValues::setting));
    }

    public CompletableFuture<Reply<QuorumDescription>> describeQuorum() {
        return UnaryCall.read(
                        connection,
                        AdminServiceGrpc.getDescribeQuorumMethod(),
                        DescribeQuorumRequest.getDefaultInstance(),
                        "cannot describe the quorum")
                .thenApply(answer -> Reply.of(answer, ClusterValues::quorum));
    }

    public CompletableFuture<Reply<BrokerDescription>> describeBroker(int brokerId) {
        return UnaryCall.read(
                        connection,
                        AdminServiceGrpc.getDescribeBrokerMethod(),
                        DescribeBrokerRequest.newBuilder().setBrokerId(brokerId).build(),
                        "cannot describe broker " + brokerId)
                .thenApply(answer -> Reply.of(answer.getBroker(), ClusterValues::broker));
    }

    public ClusterWatch watch(Consumer<Reply<ClusterUpdate>> listener) {
        return new WatchedCluster(connection, listener);
    }
}
