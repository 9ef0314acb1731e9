// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.age;

import com.google.common.util.concurrent.ListenableFuture;
import io.taffrail.api.v1.AdminServiceGrpc.AdminServiceFutureStub;
import io.taffrail.api.v1.AlterTopicConfigRequest;
import io.taffrail.api.v1.CancelReassignment;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.DecommissionBrokerRequest;
import io.taffrail.api.v1.DeleteRecordsRequest;
import io.taffrail.api.v1.DeleteRecordsTarget;
import io.taffrail.api.v1.DeleteTopicRequest;
import io.taffrail.api.v1.ElectLeadersRequest;
import io.taffrail.api.v1.ElectionType;
import io.taffrail.api.v1.PartitionReassignment;
import io.taffrail.api.v1.PlanReassignmentRequest;
import io.taffrail.api.v1.PlanReassignmentResponse;
import io.taffrail.api.v1.ReassignPartitionsRequest;
import io.taffrail.api.v1.ReassignmentResult;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.api.v1.UnregisterBrokerRequest;
import io.taffrail.simulation.SimBroker;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Administrative requests. Each is repeated until it is answered, and a refusal ends the run. */
final class Operator {
    static final long UNTHROTTLED = 0;

    private final AgeCluster cluster;

    Operator(AgeCluster cluster) {
        this.cluster = cluster;
    }

    private <R> R ask(String what, Function<AdminServiceFutureStub, ListenableFuture<R>> call) {
        cluster.note("the operator asks: " + what);
        return cluster.retried(() -> call.apply(cluster.adminService()))
                .orElseThrow(() -> new IllegalStateException("refused: " + what));
    }

    void create(String topic, int partitions, int replicas, Map<String, String> configs) {
        CreateTopicRequest request =
                CreateTopicRequest.newBuilder()
                        .setTopic(topic)
                        .setPartitionCount(partitions)
                        .setReplicationFactor(replicas)
                        .putAllConfigs(configs)
                        .build();
        ask("create " + topic, stub -> stub.createTopic(request));
    }

    void delete(String topic) {
        DeleteTopicRequest request = DeleteTopicRequest.newBuilder().setTopic(topic).build();
        ask("delete " + topic, stub -> stub.deleteTopic(request));
    }

    void set(AgeTopic topic, String key, long value) {
        AlterTopicConfigRequest request =
                AlterTopicConfigRequest.newBuilder()
                        .setTopic(topic.toString())
                        .putConfigs(key, "" + value)
                        .build();
        ask(key + "=" + value + " for " + topic, stub -> stub.alterTopicConfig(request));
    }

    void trim(ModelLog log) {
        DeleteRecordsRequest request =
                DeleteRecordsRequest.newBuilder()
                        .setSkipBackup(true)
                        .addTargets(DeleteRecordsTarget.newBuilder().setPartition(log.ref()))
                        .build();
        ask("trim " + log, stub -> stub.deleteRecords(request));
    }

    /** Starts to move one replica. */
    void move(ModelLog log, SimBroker from, SimBroker to, long bytesPerSecond) {
        List<Integer> target =
                cluster.holders(log).stream()
                        .map(holder -> holder == from ? to.id() : holder.id())
                        .toList();
        PartitionReassignment move =
                PartitionReassignment.newBuilder()
                        .setPartition(log.ref())
                        .setTarget(ReplicaAssignment.newBuilder().addAllBrokerIds(target))
                        .build();
        reassign("move %s from %s to %s".formatted(log, from, to), List.of(move), bytesPerSecond);
    }

    void cancelMove(ModelLog log) {
        PartitionReassignment cancel =
                PartitionReassignment.newBuilder()
                        .setPartition(log.ref())
                        .setCancel(CancelReassignment.getDefaultInstance())
                        .build();
        reassign("cancel the move of " + log, List.of(cancel), UNTHROTTLED);
    }

    /** Starts the moves of a balance. */
    void balance() {
        PlanReassignmentResponse plan =
                ask(
                        "plan a balance",
                        stub ->
                                stub.planReassignment(
                                        PlanReassignmentRequest.getDefaultInstance()));
        if (plan.getReassignmentsCount() > 0) {
            reassign(
                    "move " + plan.getMovedReplicaCount() + " replicas",
                    plan.getReassignmentsList(),
                    UNTHROTTLED);
        }
        cluster.findings()
                .reachedIf(plan.getMovedReplicaCount() > 0, Situation.BALANCE_MOVED_REPLICAS);
    }

    private void reassign(String what, List<PartitionReassignment> moves, long bytesPerSecond) {
        ReassignPartitionsRequest request =
                ReassignPartitionsRequest.newBuilder()
                        .addAllReassignments(moves)
                        .setThrottleBytesPerSecond(bytesPerSecond)
                        .build();
        for (ReassignmentResult result :
                ask(what, stub -> stub.reassignPartitions(request)).getResultsList()) {
            if (result.hasError()) {
                throw new IllegalStateException(
                        "refused: " + what + ": " + result.getError().getMessage());
            }
        }
    }

    /** Asks for another leader. The controller may find that replica unfit. */
    void elect(ModelLog log, SimBroker leader) {
        ElectLeadersRequest request =
                ElectLeadersRequest.newBuilder()
                        .setElectionType(ElectionType.ELECTION_TYPE_CLEAN)
                        .addPartitions(log.ref())
                        .setLeaderId(leader.id())
                        .build();
        ask(leader + " leads " + log, stub -> stub.electLeaders(request));
    }

    void decommission(SimBroker broker, long bytesPerSecond) {
        DecommissionBrokerRequest request =
                DecommissionBrokerRequest.newBuilder()
                        .setBrokerId(broker.id())
                        .setThrottleBytesPerSecond(bytesPerSecond)
                        .build();
        ask(
                "empty " + broker + ", throttle " + bytesPerSecond,
                stub -> stub.decommissionBroker(request));
    }

    void cancelDecommission(SimBroker broker) {
        DecommissionBrokerRequest request =
                DecommissionBrokerRequest.newBuilder()
                        .setBrokerId(broker.id())
                        .setCancel(true)
                        .build();
        ask("keep " + broker, stub -> stub.decommissionBroker(request));
    }

    void unregister(SimBroker broker) {
        UnregisterBrokerRequest request =
                UnregisterBrokerRequest.newBuilder().setBrokerId(broker.id()).build();
        ask("unregister " + broker, stub -> stub.unregisterBroker(request));
    }
}
