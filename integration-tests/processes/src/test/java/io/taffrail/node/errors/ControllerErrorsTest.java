// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.errors;

import static io.taffrail.node.errors.PlainClient.refused;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.DirectoryIdTranslator;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.DirectoryRegistration;
import io.taffrail.api.internal.v1.PartitionOutcome;
import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.api.v1.AclName;
import io.taffrail.api.v1.AlterAccessRequest;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.DecommissionBrokerRequest;
import io.taffrail.api.v1.ElectLeadersRequest;
import io.taffrail.api.v1.ElectionType;
import io.taffrail.api.v1.FinalizeFeatureLevelRequest;
import io.taffrail.api.v1.PartitionReassignment;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.api.v1.PrincipalQuota;
import io.taffrail.api.v1.ReassignPartitionsRequest;
import io.taffrail.api.v1.ReplaceDiskRequest;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.api.v1.UnregisterBrokerRequest;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.quorum.CommandTooLargeException;
import io.taffrail.controller.ratis.BrokerCommandTranslator;
import io.taffrail.model.LogError;
import io.taffrail.model.access.AccessPolicy;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.ReplicaFault;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Provokes the active controller's refusals of changes to brokers, partitions and rules. */
class ControllerErrorsTest {
    private static final PartitionRef PARTITION = PartitionRef.newBuilder().setTopic("t").build();

    private ScriptedController controller;

    @AfterEach
    void close() {
        controller.close();
    }

    // Brokers

    @Test
    @Provokes(LogError.UNKNOWN_BROKER)
    void changeOfABrokerThatIsNotRegistered() {
        start(FeatureLevel.MAX);
        replacingDisk(9).is(LogError.UNKNOWN_BROKER).says("broker 9");
        refusal(
                        change().setDecommissionBroker(
                                        DecommissionBrokerRequest.newBuilder().setBrokerId(9)))
                .is(LogError.UNKNOWN_BROKER);
    }

    @Test
    @Provokes(LogError.BROKER_HAS_REPLICAS)
    void removalOfADeadBrokerWithReplicas() {
        start(FeatureLevel.MAX, 1, 2);
        createTopic(1, 2);
        AdministerRequest.Builder removal =
                change().setUnregisterBroker(UnregisterBrokerRequest.newBuilder().setBrokerId(2));
        refusal(removal).is(LogError.BROKER_ALIVE);
        fence(2);
        refusal(removal)
                .is(LogError.BROKER_HAS_REPLICAS)
                .with("replica_count", 1)
                .says("decommission 2");
    }

    @Test
    @Provokes(LogError.BROKER_ALIVE)
    void lostDiskOfABrokerThatRunsOrStarts() {
        start(FeatureLevel.MAX, 1);
        replacingDisk(1).is(LogError.BROKER_ALIVE).says("broker 1 is alive");
        controller.openSession(registration(2, FeatureLevel.MAX));
        replacingDisk(2).is(LogError.BROKER_ALIVE).says("broker 2 is starting");
    }

    // Limits

    @Test
    @Provokes(LogError.TOO_MANY_REPLICAS)
    void topicThatDoesNotFitOnTheBroker() {
        start(FeatureLevel.MAX, 2);
        int limit = ScriptedController.MAX_BROKER_REPLICAS;
        refusal(
                        change().setCreateTopic(
                                        CreateTopicRequest.newBuilder()
                                                .setTopic("t")
                                                .setPartitionCount(limit + 1)))
                .is(LogError.TOO_MANY_REPLICAS)
                .with("setting", "broker.max.replicas")
                .with("limit", limit)
                .with("node_id", 1);
    }

    @Test
    @Provokes(LogError.TOO_MANY_RULES)
    void moreQuotasThanAClusterHolds() {
        start(FeatureLevel.MAX);
        refusal(quotas(AccessPolicy.MAX_SIZE + 1))
                .is(LogError.TOO_MANY_RULES)
                .with("limit", AccessPolicy.MAX_SIZE);
    }

    @Test
    @Provokes(LogError.CHANGE_TOO_LARGE)
    void changeThatTheLogDoesNotTake() {
        start(FeatureLevel.MAX);
        controller.failSubmits(new CommandTooLargeException(5_000, 4_000));
        refusal(quotas(1)).is(LogError.CHANGE_TOO_LARGE).with("size", 5_000).with("limit", 4_000);
    }

    // Versions

    @Test
    @Provokes(LogError.NODE_TOO_OLD)
    void finalizingWithOlderBrokers() {
        start(FeatureLevel.SERVED, 1);
        apply(BrokerCommandTranslator.toModel(registration(2, FeatureLevel.SERVED)));
        apply(BrokerCommandTranslator.toModel(registration(3, FeatureLevel.SERVED)));
        finalizing().is(LogError.NODE_TOO_OLD).with("node_ids", "2,3");
    }

    @Test
    @Provokes(LogError.CONTROLLER_UNREACHABLE)
    void finalizingWithSilentControllers() {
        start(FeatureLevel.SERVED);
        controller.addFollower(2, 0, 0);
        controller.addFollower(3, 0, 0);
        finalizing().is(LogError.CONTROLLER_UNREACHABLE).with("node_ids", "2,3");
    }

    // Single partitions

    @Test
    @Provokes(LogError.NO_ELIGIBLE_LEADER)
    void electionAmongDeadReplicas() {
        start(FeatureLevel.MAX, 1, 2);
        createTopic(1, 2);
        fence(1);
        fence(2);
        electing(ElectLeadersRequest.newBuilder()).is(LogError.NO_ELIGIBLE_LEADER);
        electing(unclean()).is(LogError.NO_ELIGIBLE_LEADER);
    }

    @Test
    @Provokes(LogError.LEADER_NOT_ELIGIBLE)
    void electionOfADeadReplica() {
        start(FeatureLevel.MAX, 1, 2);
        createTopic(1, 2);
        fence(2);
        electing(ElectLeadersRequest.newBuilder().setLeaderId(2))
                .is(LogError.LEADER_NOT_ELIGIBLE)
                .says("broker 2 may not lead");
        fence(1);
        electing(unclean().setLeaderId(2))
                .is(LogError.LEADER_NOT_ELIGIBLE)
                .says("broker 2 cannot lead");
    }

    @Test
    @Provokes(LogError.LEADER_CHOICE_REQUIRED)
    void electionThatWouldChooseWhoseRecordsStay() {
        start(FeatureLevel.MAX, 1, 2, 3);
        createTopic(1, 2, 3);
        PartitionEntry partition =
                controller.state().image().topic("t").orElseThrow().partitions().get(0);
        apply(
                new MetadataCommand.ReportReplica(
                        partition.topicId(),
                        0,
                        partition.leaderEpoch(),
                        3,
                        epoch(3),
                        ReplicaFault.CONTRADICTS,
                        new MetadataCommand.SuspectLog(OptionalInt.empty(), 0)));
        electing(unclean()).is(LogError.LEADER_CHOICE_REQUIRED);
    }

    @Test
    @Provokes(LogError.INVALID_CONFIG)
    void moveThatWouldDropReplicasThatMayBeTheLast() {
        start(FeatureLevel.MAX, 1, 2, 3);
        createTopic(1);
        assertThat(moving(2).hasError()).isFalse();
        fence(1);
        apply(new MetadataCommand.ReplaceDisk(1));
        ErrorAnswer.of(moving(3).getError())
                .is(LogError.INVALID_CONFIG)
                .with("needed_broker_ids", 2);
    }

    // Steps

    private void start(int featureLevel, int... brokerIds) {
        controller = ScriptedController.start(featureLevel);
        for (int brokerId : brokerIds) {
            apply(BrokerCommandTranslator.toModel(registration(brokerId, FeatureLevel.MAX)));
            apply(new MetadataCommand.UnfenceBroker(brokerId, epoch(brokerId), controller.term()));
        }
    }

    private static RegisterBroker registration(int brokerId, int maxFeatureLevel) {
        return RegisterBroker.newBuilder()
                .setBrokerId(brokerId)
                .setIncarnationId(DirectoryIdTranslator.toProto(new UUID(1, brokerId)))
                .setMinFeatureLevel(FeatureLevel.MIN)
                .setMaxFeatureLevel(maxFeatureLevel)
                .addDirectories(
                        DirectoryRegistration.newBuilder()
                                .setDirectoryId(
                                        DirectoryIdTranslator.toProto(new UUID(2, brokerId))))
                .build();
    }

    private long epoch(int brokerId) {
        return controller.state().image().broker(brokerId).orElseThrow().brokerEpoch();
    }

    private void fence(int brokerId) {
        apply(new MetadataCommand.FenceBroker(brokerId, epoch(brokerId), controller.term()));
    }

    private void apply(MetadataCommand command) {
        assertThat(controller.submit(command, 0).join().decision().refusal()).isEmpty();
    }

    private void createTopic(Integer... replicas) {
        var _ =
                controller.administer(
                        change().setCreateTopic(
                                        CreateTopicRequest.newBuilder()
                                                .setTopic("t")
                                                .addAssignments(on(replicas))));
    }

    private static ReplicaAssignment on(Integer... brokerIds) {
        return ReplicaAssignment.newBuilder().addAllBrokerIds(List.of(brokerIds)).build();
    }

    // Requests

    private static AdministerRequest.Builder change() {
        return AdministerRequest.newBuilder();
    }

    private ErrorAnswer refusal(AdministerRequest.Builder request) {
        return refused(() -> controller.administer(request));
    }

    private ErrorAnswer replacingDisk(int brokerId) {
        return refusal(
                change().setReplaceDisk(ReplaceDiskRequest.newBuilder().setNodeId(brokerId)));
    }

    private ErrorAnswer finalizing() {
        return refusal(
                change().setFinalizeFeatureLevel(FinalizeFeatureLevelRequest.getDefaultInstance()));
    }

    private static AdministerRequest.Builder quotas(int count) {
        AlterAccessRequest.Builder request = AlterAccessRequest.newBuilder();
        for (int i = 0; i < count; i++) {
            request.addQuotas(
                    PrincipalQuota.newBuilder()
                            .setPrincipal(AclName.newBuilder().setText(NamePattern.TOKEN + i))
                            .setRequestsPerSecond(1));
        }
        return change().setAlterAccess(request);
    }

    private static ElectLeadersRequest.Builder unclean() {
        return ElectLeadersRequest.newBuilder().setElectionType(ElectionType.ELECTION_TYPE_UNCLEAN);
    }

    private ErrorAnswer electing(ElectLeadersRequest.Builder request) {
        return ErrorAnswer.of(
                controller
                        .administer(change().setElectLeaders(request.addPartitions(PARTITION)))
                        .getOutcomes(0)
                        .getError());
    }

    private PartitionOutcome moving(Integer... target) {
        PartitionReassignment.Builder move =
                PartitionReassignment.newBuilder().setPartition(PARTITION).setTarget(on(target));
        return controller
                .administer(
                        change().setReassignPartitions(
                                        ReassignPartitionsRequest.newBuilder()
                                                .addReassignments(move)))
                .getOutcomes(0);
    }
}
