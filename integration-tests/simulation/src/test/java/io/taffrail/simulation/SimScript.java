// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.AdminServiceGrpc.AdminServiceFutureStub;
import io.taffrail.api.v1.AlterTopicConfigRequest;
import io.taffrail.api.v1.ElectLeadersRequest;
import io.taffrail.api.v1.ElectionType;
import io.taffrail.api.v1.PartitionReassignment;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.api.v1.ReassignPartitionsRequest;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Steps for scripts of faults in a started cluster. They concern partition 0 of the main topic. The
 * seed still decides the timing, and the healing ends the faults that are left.
 */
public final class SimScript {
    private static final Duration PATIENCE = Duration.ofSeconds(10);
    private static final int REQUESTS = 10;

    private final SimCluster cluster;
    private final BooleanSupplier enough;

    public SimScript(SimCluster cluster, BooleanSupplier enough) {
        this.cluster = cluster;
        this.enough = enough;
    }

    public SimCluster cluster() {
        return cluster;
    }

    public PartitionEntry partition() {
        return partitionOf(SimCluster.TOPIC);
    }

    public PartitionEntry partitionOf(String topic) {
        return cluster.image().topic(topic).orElseThrow().partition(0).orElseThrow();
    }

    public SimBroker leader() {
        return cluster.brokers().get(partition().leader().orElseThrow());
    }

    /** Returns the brokers other than the leader. */
    public List<SimBroker> followers() {
        SimBroker leader = leader();
        return cluster.brokers().stream().filter(broker -> broker != leader).toList();
    }

    public boolean isInIsr(SimBroker broker) {
        return partition().isr().contains(broker.id());
    }

    public void pass(int ms) {
        cluster.runUntil(enough, Duration.ofMillis(ms));
    }

    /** Runs until a condition holds. The run fails if the script never reaches its situation. */
    public void await(String what, BooleanSupplier condition) {
        if (!cluster.runUntil(() -> enough.getAsBoolean() || condition.getAsBoolean(), PATIENCE)) {
            throw new IllegalStateException("not within " + PATIENCE + ": " + what);
        }
    }

    /**
     * Does the same, but returns right after the event that fulfils it, and checks no invariants.
     */
    public void awaitExactly(String what, BooleanSupplier condition) {
        if (!cluster.world().scheduler().runUntil(condition, PATIENCE)) {
            throw new IllegalStateException("not within " + PATIENCE + ": " + what);
        }
    }

    /** Runs until all replicas are in sync, and the partition has some records. */
    public void warmUp() {
        await("the partition has records", () -> cluster.isWhole() && cluster.committedEnd(0) > 20);
    }

    /** Blocks the packets from one node to others. Their packets to it still arrive. */
    public void cut(SimNode from, List<? extends SimNode> others) {
        cluster.world().note(from + " does not reach " + others);
        others.forEach(to -> cluster.world().network().cut(from.id(), to.id()));
    }

    public void mend(SimNode from, List<? extends SimNode> others) {
        cluster.world().note(from + " reaches " + others);
        others.forEach(to -> cluster.world().network().mend(from.id(), to.id()));
    }

    public void mendAll() {
        cluster.world().note("all links work");
        cluster.world().network().mendAll();
    }

    /** Holds back the fsyncs of appends. A checkpoint still forces the logs every 2 s. */
    public void stall(SimBroker broker, int ms) {
        broker.stall().begin(Duration.ofMillis(ms), Duration.ZERO);
    }

    /** Pauses followers when the leader has just appended a batch that they lack. */
    public void pauseBehind(List<SimBroker> followers) {
        PartitionEntry entry = partition();
        PartitionLog leading = leader().log(entry).orElseThrow();
        long end = leading.logEndOffset();
        awaitExactly("the leader appends", () -> leading.logEndOffset() > end);
        followers.forEach(SimNode::pause);
    }

    /** Pauses followers until they have left the ISR. Their sessions outlast that. */
    public void pauseUntilDropped(List<SimBroker> followers) {
        pauseBehind(followers);
        await(followers + " have left the ISR", () -> followers.stream().noneMatch(this::isInIsr));
        pass(20); // for the leader's metadata
    }

    /** Makes a member of the ISR the leader, and runs until it has taken that role. */
    public void elect(SimBroker next) {
        ElectLeadersRequest request =
                ElectLeadersRequest.newBuilder()
                        .setElectionType(ElectionType.ELECTION_TYPE_CLEAN)
                        .addPartitions(ref())
                        .setLeaderId(next.id())
                        .build();
        change(
                next + " leads",
                next,
                stub -> stub.electLeaders(request),
                () ->
                        partition().isLedBy(next.id())
                                && cluster.invariants().leadersLog(partition()).isPresent());
    }

    public void setMinIsr(int minIsr, SimBroker via) {
        AlterTopicConfigRequest request =
                AlterTopicConfigRequest.newBuilder()
                        .setTopic(SimCluster.TOPIC)
                        .putConfigs("min.insync.replicas", "" + minIsr)
                        .build();
        change(
                "a min ISR of " + minIsr,
                via,
                stub -> stub.alterTopicConfig(request),
                () -> partition().effectiveMinIsr() == minIsr);
    }

    /** Moves the only replica to another broker. */
    public void moveTo(SimBroker target) {
        ReassignPartitionsRequest request =
                ReassignPartitionsRequest.newBuilder()
                        .addReassignments(
                                PartitionReassignment.newBuilder()
                                        .setPartition(ref())
                                        .setTarget(
                                                ReplicaAssignment.newBuilder()
                                                        .addBrokerIds(target.id())))
                        .build();
        change(
                "the partition on " + target,
                target,
                stub -> stub.reassignPartitions(request),
                () -> partition().isLedBy(target.id()) && !partition().moving());
    }

    private static PartitionRef ref() {
        return PartitionRef.newBuilder().setTopic(SimCluster.TOPIC).setPartition(0).build();
    }

    /** Repeats a request each second until it has had its effect. */
    private void change(
            String what,
            SimBroker via,
            Function<AdminServiceFutureStub, Future<?>> call,
            BooleanSupplier isDone) {
        AdminServiceFutureStub stub =
                AdminServiceGrpc.newFutureStub(cluster.clients().channelTo(via.id()));
        for (int i = 0; i < REQUESTS; i++) {
            cluster.world().note("asked for: " + what);
            var _ = call.apply(stub);
            if (cluster.runUntil(isDone, Duration.ofSeconds(1))) {
                return;
            }
        }
        await(what, isDone);
    }
}
