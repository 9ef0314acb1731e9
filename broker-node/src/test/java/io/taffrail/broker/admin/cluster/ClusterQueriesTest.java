// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import io.taffrail.api.v1.BrokerDescription;
import io.taffrail.api.v1.BrokerState;
import io.taffrail.api.v1.BrokerSummary;
import io.taffrail.api.v1.ClusterHealth;
import io.taffrail.api.v1.DescribeBrokerRequest;
import io.taffrail.api.v1.DescribeClusterRequest;
import io.taffrail.api.v1.DescribeClusterResponse;
import io.taffrail.api.v1.DescribeQuorumRequest;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.api.v1.DirectoryDescription;
import io.taffrail.api.v1.DirectoryState;
import io.taffrail.api.v1.FinalizeFeatureLevelRequest;
import io.taffrail.broker.testing.ApiFixture;
import io.taffrail.broker.testing.Failures;
import io.taffrail.broker.testing.FakeClusterView;
import io.taffrail.broker.testing.SampleCluster;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange.BrokerChanged;
import io.taffrail.model.cluster.MetadataChange.FeatureLevelChanged;
import io.taffrail.model.cluster.MetadataChange.PartitionChanged;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.List;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ClusterQueriesTest {
    private static final TopicId ORDERS = SampleCluster.topicId("orders");

    private ApiFixture api;
    private AdminServiceBlockingStub admin;

    @BeforeEach
    void start() throws Exception {
        api = new ApiFixture(image());
        admin = AdminServiceGrpc.newBlockingStub(api.channel());
    }

    /**
     * Returns an image with two healthy partitions, one without a leader, and one that is being
     * reassigned and lacks a replica.
     */
    private static MetadataImage image() {
        PartitionEntry moving =
                new PartitionEntry(
                        ORDERS,
                        3,
                        List.of(
                                SampleCluster.replica(1, ReplicaFault.NONE),
                                SampleCluster.replica(2, ReplicaFault.CORRUPT),
                                SampleCluster.replica(3, ReplicaFault.NONE)),
                        OptionalInt.of(1),
                        0,
                        0,
                        List.of(1),
                        List.of(),
                        List.of(),
                        2,
                        false,
                        List.of(3),
                        List.of());
        return SampleCluster.after(
                SampleCluster.withTopic(SampleCluster.withBrokers(1, 2, 3), "orders", 2, 1, 2),
                new PartitionChanged(
                        SampleCluster.partition(ORDERS, 2, 0, OptionalInt.empty(), 1, 2)),
                new PartitionChanged(moving),
                new BrokerChanged(SampleCluster.broker(2).withFenced(true)),
                new BrokerChanged(SampleCluster.broker(3).withShuttingDown(true)));
    }

    @AfterEach
    void stop() {
        api.close();
    }

    @Test
    void namesAnOfflineDirectory() throws Exception {
        BrokerEntry broker = SampleCluster.broker(2);
        BrokerEntry failed = broker.withOffline(Set.of(broker.directories().get(0).id()));
        try (ApiFixture other =
                new ApiFixture(SampleCluster.after(image(), new BrokerChanged(failed)))) {
            var cluster =
                    AdminServiceGrpc.newBlockingStub(other.channel())
                            .describeCluster(DescribeClusterRequest.getDefaultInstance());
            assertThat(cluster.getBrokers(0).getDiskProblem()).isEmpty();
            assertThat(cluster.getBrokers(1).getDiskProblem()).contains("offline", "restart");
        }
    }

    @Test
    void describesTheClusterAndItsHealth() {
        DescribeClusterResponse cluster =
                admin.describeCluster(DescribeClusterRequest.getDefaultInstance());

        assertThat(cluster.getClusterId()).isEqualTo(FakeClusterView.CLUSTER_ID);
        assertThat(cluster.getVersion().getIndex()).isEqualTo(api.view.image().version().index());
        assertThat(cluster.getActiveControllerId()).isEqualTo(1);
        assertThat(cluster.getControllerIdsList()).containsExactly(1, 3);
        assertThat(cluster.getFeatureLevel()).isEqualTo(FeatureLevel.MAX);
        assertThat(cluster.getMaxFeatureLevel()).as("what all support").isEqualTo(FeatureLevel.MAX);
        assertThat(cluster.getBrokersList())
                .extracting(BrokerSummary::getState)
                .containsExactly(
                        BrokerState.BROKER_STATE_ACTIVE,
                        BrokerState.BROKER_STATE_FENCED,
                        BrokerState.BROKER_STATE_SHUTTING_DOWN);
        assertThat(cluster.getBrokers(0).getAddress()).isEqualTo("10.0.0.1:9650");
        assertThat(cluster.getBrokers(0).getRack()).isEqualTo("rack-1");
        assertThat(cluster.getHealth())
                .isEqualTo(
                        ClusterHealth.newBuilder()
                                .setTopicCount(1)
                                .setPartitionCount(4)
                                .setLeaderlessPartitionCount(1)
                                .setUnderMinIsrPartitionCount(1)
                                .setUnderReplicatedPartitionCount(1)
                                .setReassigningPartitionCount(1)
                                .setFaultyReplicaCount(1)
                                .build());
    }

    @Test
    void reportsWhichNodesAreSafeToRemove() {
        BrokerEntry broker = SampleCluster.broker(2);
        assertThat(NodeRemovalCheck.obstacle(broker, 0, false))
                .isEqualTo("it may get replicas of new topics");
        assertThat(NodeRemovalCheck.obstacle(broker, 12, true))
                .isEqualTo("it holds 12 replicas, and it is a controller");
        BrokerEntry emptied = broker.withDecommissioning(true);
        assertThat(NodeRemovalCheck.obstacle(emptied, 1, false)).isEqualTo("it holds 1 replica");
        assertThat(NodeRemovalCheck.obstacle(emptied, 0, true)).isEqualTo("it is a controller");
        assertThat(NodeRemovalCheck.obstacle(emptied, 0, false)).isEmpty();
        assertThat(NodeRemovalCheck.obstacle(broker.withFenced(true), 0, false)).isEmpty();

        assertThat(
                        admin.describeCluster(DescribeClusterRequest.getDefaultInstance())
                                .getBrokersList())
                .extracting(BrokerSummary::getRemovalObstacle)
                .containsExactly(
                        "it holds 4 replicas, and it is a controller",
                        "it holds 4 replicas",
                        "it holds 1 replica, and it is a controller");
    }

    @Test
    void leavesOutAnUnknownController() {
        api.view.setActiveController(OptionalInt.empty());

        assertThat(
                        admin.describeCluster(DescribeClusterRequest.getDefaultInstance())
                                .hasActiveControllerId())
                .isFalse();
    }

    @Test
    void returnsTheControllersDescriptionOfTheQuorum() {
        DescribeQuorumResponse quorum = DescribeQuorumResponse.newBuilder().setTerm(7).build();
        api.controller.onDescribeQuorum(() -> CompletableFuture.completedFuture(quorum));

        assertThat(admin.describeQuorum(DescribeQuorumRequest.getDefaultInstance()))
                .isEqualTo(quorum);
    }

    @Test
    void answersLeaderUnknownIfTheQuorumHasNoLeader() {
        api.controller.onDescribeQuorum(() ->
                CompletableFuture.failedFuture(
                        StatusTranslator.toException(
                                LogFailure.of(LogError.NOT_CONTROLLER, "none found"))));

        assertThat(
                        Failures.of(() ->
                                        admin.describeQuorum(
                                                DescribeQuorumRequest.getDefaultInstance()))
                                .error())
                .isEqualTo(LogError.LEADER_UNKNOWN);
    }

    @Test
    void describesThisBrokerWithItsDiskUsage() {
        BrokerDescription broker = describe(1);

        assertThat(broker.getSummary().getBrokerEpoch()).isEqualTo(101);
        assertThat(broker.getEndpointsList()).hasSize(1);
        assertThat(broker.getReplicaCount()).isEqualTo(4);
        assertThat(broker.getLeaderCount()).isEqualTo(3);
        assertThat(broker.getController()).isTrue();
        assertThat(broker.getRegisterTime().getSeconds()).isEqualTo(1_700_000_000L);
        assertThat(broker.getRegisterTime().getNanos()).isEqualTo(123_000_000);
        assertThat(broker.hasAppliedVersion()).isTrue();
        assertThat(broker.getDirectoriesList())
                .containsExactly(
                        DirectoryDescription.newBuilder()
                                .setDirectoryId(SampleCluster.directoryId(1).toString())
                                .setPath("data")
                                .setState(DirectoryState.DIRECTORY_STATE_READ_ONLY)
                                .setTotalBytes(1_000)
                                .setFreeBytes(300)
                                .setReserveBytes(400)
                                .setLogBytes(500)
                                .setReplicaCount(4)
                                .build());
    }

    @Test
    void describesABrokerThatDoesNotAnswerWithoutItsDiskUsage() {
        BrokerDescription broker = describe(2);

        assertThat(broker.getController()).isFalse();
        assertThat(broker.hasAppliedVersion()).isFalse();
        assertThat(broker.getDirectories(0).getReplicaCount()).isEqualTo(4);
        assertThat(broker.getDirectories(0).getState())
                .isEqualTo(DirectoryState.DIRECTORY_STATE_UNSPECIFIED);
    }

    @Test
    void sendsSettingsAndTheVerdictOnlyOnRequest() {
        DescribeBrokerRequest settings =
                DescribeBrokerRequest.newBuilder().setBrokerId(1).setIncludeSettings(true).build();
        DescribeClusterRequest verdict =
                DescribeClusterRequest.newBuilder().setIncludeVerdict(true).build();
        api.controller.onDescribeQuorum(
                () -> CompletableFuture.failedFuture(Status.UNAVAILABLE.asRuntimeException()));

        assertThat(describe(1).getSettingsList()).isEmpty();
        assertThat(admin.describeBroker(settings).getBroker().getSettings(0).getSource())
                .isEqualTo("--set");
        assertThat(admin.describeCluster(DescribeClusterRequest.getDefaultInstance()).hasVerdict())
                .isFalse();
        assertThat(admin.describeCluster(verdict).getVerdict().getProblemsList()).isNotEmpty();
    }

    @Test
    void answersNotFoundForAnUnregisteredBroker() {
        assertThat(Failures.status(() -> describe(9)).getStatus().getCode())
                .isEqualTo(Status.Code.NOT_FOUND);
    }

    @Test
    void finalizingFailsIfTheActiveControllerStopsAtALowerLevel() {
        api.controller.willChange(new FeatureLevelChanged(FeatureLevel.MAX - 1));
        var request = FinalizeFeatureLevelRequest.getDefaultInstance();

        assertThat(Failures.status(() -> admin.finalizeFeatureLevel(request)))
                .hasMessageContaining("Upgrade all nodes first");
    }

    private BrokerDescription describe(int brokerId) {
        return admin.describeBroker(
                        DescribeBrokerRequest.newBuilder().setBrokerId(brokerId).build())
                .getBroker();
    }
}
