// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.groups;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Channel;
import io.grpc.Status.Code;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.ConsumeOpen;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.Delivery;
import io.taffrail.api.v1.DescribeGroupRequest;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.broker.coordinator.decide.GroupBug;
import io.taffrail.model.LogError;
import io.taffrail.simulation.RecordForm;
import io.taffrail.simulation.SimBroker;
import io.taffrail.simulation.SimCluster;
import io.taffrail.simulation.SimClusterFactory;
import io.taffrail.simulation.SimDoor;
import io.taffrail.simulation.SimNode;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.groups.SimLoopMember.Processed;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the rules of docs/internals/consume.md with the loop of the API reference, on virtual time.
 */
final class ConsumeScenarioTest {
    private static final int BATCH_RECORDS = 50;
    private static final int NEVER = Integer.MAX_VALUE;

    private final ConsumeOpen.Builder options = ConsumeOpen.newBuilder();
    private SimCluster cluster;
    private SimGroup group;

    @AfterEach
    void nothingHasFailed() {
        assertThat(cluster.world().failures()).isEmpty();
    }

    // C1

    @ParameterizedTest
    @CsvSource({
        "DELIVERY_RECORDS, 50, 5",
        "DELIVERY_BATCHES, 50, 10",
        "DELIVERY_RECORDS, 2000, 55"
    })
    void aSlowMemberHandsOverAPartitionWithoutASecondReader(
            Delivery delivery, int recordMs, int seconds) {
        start(1, 2, 3_000);
        SimLoopMember first = group.startLoop(options.setDelivery(delivery), recordMs);
        run(5);
        SimLoopMember second = group.startLoop(ConsumeOpen.newBuilder(), recordMs);

        await("the second member reads", seconds, () -> !second.processed().isEmpty());
        run(20);
        assertThat(first.processed()).doesNotContainAnyElementsOf(second.processed());
    }

    @ParameterizedTest
    @CsvSource({"0, 1", "1000, 8", NEVER + ", 8"})
    void aFastMemberGetsAllRecordsHoweverRarelyItCommits(int recordsForCommit, int seconds) {
        start(3, 3, 2_000);
        SimLoopMember member = startReading(0, recordsForCommit);

        await("all is read", seconds, () -> member.processed().size() == 6_000);
    }

    @Test
    void aMemberWithItsOwnLimitGetsThatMuchAtOnce() {
        start(1, 1, 2_000);
        options.setMaxUncommittedBytes(1 << 20);
        SimLoopMember member = startReading(0, NEVER);

        await("all is read", 1, () -> member.processed().size() == 2_000);
    }

    // C2

    @ParameterizedTest
    @CsvSource({"'', 50, 1000", "worker-1, 50, 1000", "'', 25000, 4"})
    void ageLosesNoWork(String name, int recordMs, int records) {
        start(1, 1, records);
        options.getMembershipBuilder().setMemberId(name);
        SimLoopMember member = startReading(recordMs, 0);

        for (int ms = 0; ms <= recordMs * records; ms += 10_000) {
            group.streams().endLifetimes(LogError.RECONNECT);
            run(10);
        }

        assertThat(position()).isEqualTo(records);
        assertThat(member.processed()).hasSize(records);
        assertThat(member.ends()).containsOnly(Code.UNAVAILABLE);
    }

    @Test
    void anOldStreamServesAMemberThatCollectsRecordsUntilItCommits() {
        start(1, 1, 50);
        SimLoopMember member = startReading(0, 100);
        run(5);
        group.streams().endLifetimes(LogError.RECONNECT);
        append(0, 50);

        await("the stream is renewed", 10, () -> group.streams().opened() == 2);
        assertThat(position()).isEqualTo(100);
        assertThat(member.processed()).hasSize(100);
    }

    @Test
    void aStoppingBrokerEndsAnOldStreamThatWaitsForCommits() {
        start(1, 1, 1);
        SimLoopMember member = startReading(0, NEVER);
        group.streams().endLifetimes(LogError.RECONNECT);
        run(20);
        assertThat(member.ends()).isEmpty();

        group.streams().endLifetimes(LogError.SHUTTING_DOWN);

        await("the stream ends", 1, () -> member.ends().contains(Code.UNAVAILABLE));
    }

    @Test
    void aSlowMemberProgressesOnStreamsThatEndWithoutWaiting() {
        start(1, 1, 1_000);
        startReading(50, 0);

        for (int i = 0; i < 5; i++) {
            run(6);
            group.streams().endLifetimes(LogError.SHUTTING_DOWN);
        }

        assertThat(position()).isGreaterThan(300);
    }

    // C3

    @ParameterizedTest
    @ValueSource(strings = {"a broker", "the controller", "all nodes"})
    void aMemberReadsAllPartitionsAgainWhenItsBrokerIsCutFrom(String others) {
        start(3, 3, 1);
        SimLoopMember member = startReading(0, 0);
        run(2);
        cutFrom(
                switch (others) {
                    case "a broker" -> List.of(cluster.brokers().get((broker().id() + 2) % 3));
                    case "the controller" -> cluster.controllers();
                    default -> cluster.nodes();
                });
        run(13);

        for (int partition = 0; partition < 3; partition++) {
            append(partition, 1);
        }

        await("all is read", 3, () -> Set.copyOf(member.processed()).size() == 6);
    }

    @Test
    void aMemberStaysWithItsBrokerWhileNoControllerRuns() {
        start(3, 3, 1);
        SimLoopMember member = startReading(0, 0);
        cluster.controllers().forEach(SimNode::kill);

        run(25);

        assertThat(member.ends()).isEmpty();
    }

    // C4

    @Test
    void aCommitThatIsNotConfirmedInTimeIsRepeated() {
        start(3, 1, 1);
        SimLoopMember member = startReading(1_000, 0);
        while (broker() != coordinator()) {
            moveOn(member);
        }
        run(3);
        append(0, 1);
        await("the record arrives", 1, () -> member.processed().contains(new Processed(0, 1)));

        cluster.nodes().stream().filter(node -> node != broker()).forEach(SimNode::pause);
        run(25);
        cluster.nodes().forEach(SimNode::resume);
        run(15);

        assertThat(member.ends()).isSubsetOf(Code.UNAVAILABLE);
        assertThat(position()).isEqualTo(2);
    }

    @Test
    void aNamedMemberReturnsAfterItsBrokerWasKilled() {
        start(3, 1, 1);
        options.getMembershipBuilder().setMemberId("worker-1");
        SimLoopMember member = startReading(0, 0);
        run(2);

        broker().kill();
        run(1);

        await("the member has joined", 20, () -> member.joinedAs().isPresent());
        assertThat(member.ends()).containsOnly(Code.UNAVAILABLE);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aMemberThatDiesBeforeItsPausedBrokerSeesItKeepsNoPartition(int brokers) {
        start(brokers, 2, 1);
        SimLoopMember first = startReading(0, 0);
        cluster.brokers().forEach(SimNode::pause);
        SimLoopMember second = group.startLoop(options, 0);
        run(1);
        second.kill();
        run(1);
        cluster.brokers().forEach(SimNode::resume);
        run(3);
        assertThat(group.streams().opened()).isEqualTo(2);

        append(0, 1);
        append(1, 1);

        await("all is read", 1, () -> first.processed().size() == 4);
    }

    @Test
    void aSecondProcessWithTheNameOfAConnectedMemberIsRefused() {
        start(1, 1, 1);
        options.getMembershipBuilder().setMemberId("worker-1");
        startReading(0, 0);
        SimLoopMember twin = group.startLoop(options, 0);

        await("it is refused", 2, () -> twin.ends().contains(Code.ALREADY_EXISTS));
    }

    @ParameterizedTest
    @CsvSource({"5, 7", "5000, 0", "5000,"})
    void anOwnedPositionThatTheLogNeverHadIsCorrectedAndStored(long offset, Integer epoch) {
        start(1, 1, 10);
        SimLoopMember first = startReading(0, NEVER);
        run(1);
        GroupPosition.Builder owned = first.uncommitted().get(0).toBuilder();
        owned.getPositionBuilder().setOffset(offset).clearLeaderEpoch();
        if (epoch != null) {
            owned.getPositionBuilder().setLeaderEpoch(epoch);
        }
        options.getMembershipBuilder().setMemberId(first.joinedAs().orElseThrow()).addOwned(owned);
        first.kill();

        group.startLoop(options, 0);
        run(5);

        assertThat(position()).isEqualTo(10);
    }

    // The cluster

    /** Starts a cluster with a topic that has so many records in each partition. */
    private void start(int brokers, int partitions, int records) {
        cluster =
                SimClusterFactory.create(
                        1, SimOptions.ALONE.withBrokers(brokers).withGroup(GroupBug.NONE));
        group = SimGroup.of(cluster);
        cluster.nodes().forEach(SimNode::start);
        await(
                "brokers are ready",
                60,
                () -> cluster.brokers().stream().allMatch(SimBroker::isReady));
        CreateTopicRequest request =
                CreateTopicRequest.newBuilder()
                        .setTopic(SimCluster.TOPIC)
                        .setPartitionCount(partitions)
                        .setReplicationFactor(brokers)
                        .build();
        answer(AdminServiceGrpc.newFutureStub(channel(0)).createTopic(request));
        run(1);
        for (int partition = 0; partition < partitions; partition++) {
            for (int left = records; left > 0; left -= BATCH_RECORDS) {
                append(partition, Math.min(left, BATCH_RECORDS));
            }
        }
    }

    private SimLoopMember startReading(int recordMs, int recordsForCommit) {
        SimLoopMember member = group.startLoop(options, recordMs);
        member.commitsAfter(recordsForCommit);
        await("the member reads", 10, () -> !member.processed().isEmpty());
        return member;
    }

    private void moveOn(SimLoopMember member) {
        member.reconnect();
        await("the member has joined", 5, () -> member.joinedAs().isPresent());
    }

    /** Returns the broker of the member. */
    private SimBroker broker() {
        return group.streams().newestBroker().orElseThrow();
    }

    private SimBroker coordinator() {
        return cluster.brokers()
                .get(group.invariants().partition().orElseThrow().leader().orElseThrow());
    }

    private void cutFrom(List<? extends SimNode> others) {
        for (SimNode other : others) {
            cluster.world().network().cut(broker().id(), other.id());
            cluster.world().network().cut(other.id(), broker().id());
        }
    }

    private void append(int partition, int records) {
        AppendRequest request =
                AppendRequest.newBuilder()
                        .setTopic(SimCluster.TOPIC)
                        .setPartition(partition)
                        .addAllRecords(Collections.nCopies(records, RecordForm.PLAIN.of("value")))
                        .build();
        var entry = cluster.image().topic(SimCluster.TOPIC).orElseThrow().partition(partition);
        Channel leader = channel(entry.orElseThrow().leader().orElseThrow());
        answer(LogServiceGrpc.newFutureStub(leader).append(request));
    }

    /** Returns the committed offset in the first partition. */
    private long position() {
        var request = DescribeGroupRequest.newBuilder().setGroupId(SimGroup.NAME).build();
        return answer(GroupServiceGrpc.newFutureStub(channel(0)).describeGroup(request))
                .getPartitions(0)
                .getPosition()
                .getPosition()
                .getOffset();
    }

    private Channel channel(int broker) {
        SimDoor door = cluster.clients().door();
        while (!door.channel().authority().equals(SimNode.address(broker).toString())) {
            door.rotate();
        }
        return door.channel();
    }

    private <R> R answer(ListenableFuture<R> call) {
        await("the call is answered", 15, call::isDone);
        return Futures.getUnchecked(call);
    }

    private void run(int seconds) {
        cluster.world().scheduler().runFor(Duration.ofSeconds(seconds));
    }

    private void await(String what, int seconds, BooleanSupplier condition) {
        assertThat(cluster.world().scheduler().runUntil(condition, Duration.ofSeconds(seconds)))
                .describedAs("%s within %d s", what, seconds)
                .isTrue();
    }
}
