// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import io.grpc.Channel;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.ListTopicsRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.Routing;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which replica serves a reader (P27, P29), on virtual time. */
final class FollowerReadScenarioTest {
    private static final int FOLLOWER = 0;
    private static final int LEADER = 1;
    private static final int NEIGHBOUR = 3; // in the follower's rack, without a replica
    private static final int RECORDS = 30;

    private final SimCluster cluster = SimClusterFactory.create(1, SimOptions.ALONE.withBrokers(4));
    private final List<String> anomalies = new ArrayList<>();
    private long end;

    @BeforeEach
    void start() {
        cluster.nodes().forEach(SimNode::start);
        await(
                "brokers are ready",
                60_000,
                () -> cluster.brokers().stream().allMatch(SimBroker::isReady));
        CreateTopicRequest.Builder request =
                CreateTopicRequest.newBuilder().setTopic(SimCluster.TOPIC);
        request.addAssignmentsBuilder().addAllBrokerIds(List.of(LEADER, 2, FOLLOWER));
        answer(AdminServiceGrpc.newFutureStub(channel(LEADER)).createTopic(request.build()));
        run(1);
        append();
    }

    @AfterEach
    void nothingHasFailed() {
        assertThat(anomalies).isEmpty();
        assertThat(cluster.world().failures()).isEmpty();
    }

    @Test
    void aFollowerForwardsNothingAlsoAfterRestartsAndElections() {
        for (int restarted : List.of(FOLLOWER, LEADER)) {
            requireServedByFollower(fetch(FOLLOWER));
            broker(restarted).kill();
            broker(restarted).start();
            run(10);
        }

        assertThat(partition().isLedBy(2)).isTrue();
        requireServedByFollower(fetch(FOLLOWER));
        assertThat(answer(read(FOLLOWER, 0, 0)).getRecordsCount()).isEqualTo(end);
        assertThat(broker(FOLLOWER).count("taffrail.fetch.forwarded")).isZero();
    }

    @Test
    void theStatisticsOfATopicIncludeWhatFollowersServe() {
        run(20);
        awaitEnd(fetch(FOLLOWER), 50);
        run(1);

        var topics =
                answer(
                        AdminServiceGrpc.newFutureStub(channel(LEADER))
                                .listTopics(
                                        ListTopicsRequest.newBuilder()
                                                .setIncludeStatistics(true)
                                                .build()));

        assertThat(topics.getTopics(0).getStatistics().getServedBytes())
                .isPositive()
                .isEqualTo((long) followerBytes());
    }

    @ParameterizedTest
    @ValueSource(ints = {FOLLOWER, NEIGHBOUR})
    void aSlotLeavesAFollowerThatFallsBehindAndReturns(int called) {
        SimFetch fetch = fetch(called);
        requireServedByFollower(fetch);

        broker(FOLLOWER).fillDisk();
        run(3);
        append();
        awaitEnd(fetch, 50);
        assertThat(broker(LEADER).count("taffrail.fetch.served")).isPositive();

        broker(FOLLOWER).makeRoom();
        run(15);
        requireServedByFollower(fetch);
    }

    @Test
    void aReaderDoesNotNoticeThatTheFollowerIsDamaged() {
        SimBroker follower = broker(FOLLOWER);
        follower.disk()
                .flipBit(follower.segments(follower.log(partition()).orElseThrow()).get(0), 150, 1);

        SimFetch fetch = fetch(FOLLOWER);
        assertThat(answer(read(FOLLOWER, 0, 0)).getRecordsCount()).isEqualTo(end);
        awaitEnd(fetch, 50);
        assertThat(followerBytes()).isZero();

        run(15);
        requireServedByFollower(fetch);
    }

    @Test
    void aFollowerThatIsCutOffSendsItsReadersToTheLeader() {
        SimFetch fetch =
                fetch(
                        FOLLOWER,
                        FetchOpen.newBuilder()
                                .setRouting(Routing.ROUTING_DIRECT_ONLY)
                                .setAllowFollower(true));
        requireServedByFollower(fetch);

        cluster.nodes().forEach(other -> cluster.world().network().cut(other.id(), FOLLOWER));

        await("the slot ends", 1_500, fetch::isOver);
        assertThat(fetch.failure().map(LogFailure::error)).contains(LogError.NOT_LEADER);
    }

    @Test
    void aBrokerWithoutAReplicaReadsInItsRackAlsoAfterAQuietTime() {
        SimFetch fetch = fetch(NEIGHBOUR);
        ListenableFuture<ReadResponse> waiting = read(NEIGHBOUR, end, 10_000);
        run(8);

        requireServedByFollower(fetch);

        assertThat(answer(waiting).getRecordsCount()).isEqualTo(RECORDS);
        assertThat(broker(LEADER).count("taffrail.fetch.served")).isZero();
        assertThat(broker(NEIGHBOUR).count("taffrail.fetch.forwarded")).isEqualTo(followerBytes());
    }

    @Test
    void aBrokerLeavesASilentNeighbour() {
        SimFetch fetch = fetch(NEIGHBOUR);
        requireServedByFollower(fetch);

        cluster.world().network().cut(FOLLOWER, NEIGHBOUR);
        ListenableFuture<ReadResponse> waiting = read(NEIGHBOUR, end, 10_000);
        append();

        await(
                "both have the records",
                2_100,
                () -> waiting.isDone() && fetch.next().getOffset() == end);
        assertThat(answer(waiting).getRecordsCount()).isEqualTo(RECORDS);
        awaitEnd(fetch(NEIGHBOUR), 50);
    }

    /** Checks that new records come from the follower, sooner than with the regular marks. */
    private void requireServedByFollower(SimFetch fetch) {
        awaitEnd(fetch, 50);
        double before = followerBytes();
        append();
        awaitEnd(fetch, 10);
        assertThat(followerBytes()).isGreaterThan(before);
    }

    private double followerBytes() {
        return broker(FOLLOWER).count("taffrail.fetch.follower");
    }

    private void awaitEnd(SimFetch fetch, int ms) {
        await("all is read", ms, () -> fetch.next().getOffset() == end);
    }

    private SimFetch fetch(int broker) {
        return fetch(broker, FetchOpen.newBuilder());
    }

    private SimFetch fetch(int broker, FetchOpen.Builder open) {
        SimFetch fetch =
                new SimFetch(
                        channel(broker),
                        Position.getDefaultInstance(),
                        anomalies::add,
                        response -> {});
        fetch.open(open.setTopic(SimCluster.TOPIC));
        return fetch;
    }

    private ListenableFuture<ReadResponse> read(int broker, long offset, int waitMs) {
        ReadRequest.Builder request =
                ReadRequest.newBuilder().setTopic(SimCluster.TOPIC).setMaxWaitMs(waitMs);
        request.getStartBuilder().getPositionBuilder().setOffset(offset);
        return LogServiceGrpc.newFutureStub(channel(broker)).read(request.build());
    }

    private void append() {
        AppendRequest request =
                AppendRequest.newBuilder()
                        .setTopic(SimCluster.TOPIC)
                        .addAllRecords(Collections.nCopies(RECORDS, RecordForm.PLAIN.of("value")))
                        .build();
        answer(LogServiceGrpc.newFutureStub(channel(LEADER)).append(request));
        end += RECORDS;
    }

    private PartitionEntry partition() {
        return cluster.image().topic(SimCluster.TOPIC).orElseThrow().partition(0).orElseThrow();
    }

    private SimBroker broker(int id) {
        return cluster.brokers().get(id);
    }

    private Channel channel(int broker) {
        return cluster.clients().channelTo(broker);
    }

    private <R> R answer(ListenableFuture<R> call) {
        await("the call is answered", 15_000, call::isDone);
        return Futures.getUnchecked(call);
    }

    private void run(int seconds) {
        cluster.world().scheduler().runFor(Duration.ofSeconds(seconds));
    }

    private void await(String what, int ms, BooleanSupplier condition) {
        assertThat(cluster.world().scheduler().runUntil(condition, Duration.ofMillis(ms)))
                .describedAs("%s within %d ms", what, ms)
                .isTrue();
    }
}
