// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.ListenableFuture;
import com.google.common.util.concurrent.SettableFuture;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.FetchOpen;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.RecordsBefore;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests when a leader relies on the end of its log (P30), on virtual time. Broker 0 leads first.
 */
final class DeposedLeaderScenarioTest {
    private static final OffsetQuery LATEST = query().setAnchor(Anchor.ANCHOR_LATEST).build();

    private final SimCluster cluster = SimClusterFactory.create(1, SimOptions.ALONE.withBrokers(5));

    @AfterEach
    void nothingHasFailed() {
        assertThat(cluster.world().failures()).isEmpty();
    }

    @Test
    void aDeposedLeaderListsNothingThatDependsOnItsEnd() {
        start(0, 1, 2);
        depose(0);

        for (OffsetQuery query :
                List.of(
                        LATEST,
                        query().setOffset(1).build(),
                        query().setTimestampMs(Long.MAX_VALUE).build(),
                        query().setHighestTimestamp(true).build(),
                        query().setRecordsBefore(
                                        RecordsBefore.newBuilder().setOffset(2).setCount(1))
                                .build())) {
            requireRefused(query);
        }
        assertThat(list(0, query().setAnchor(Anchor.ANCHOR_EARLIEST).build(), false).hasPosition())
                .isTrue();
        assertThat(list(1, LATEST, false).getPosition().getOffset()).isEqualTo(2);
    }

    @Test
    void aDeposedLeaderStartsNoReaderWhereItsEndDecides() {
        start(0, 1, 2);
        depose(0);

        for (StartPosition.Builder start :
                List.of(
                        StartPosition.newBuilder().setAnchor(Anchor.ANCHOR_LATEST),
                        StartPosition.newBuilder().setLastRecords(1),
                        StartPosition.newBuilder().setTimestampMs(Long.MAX_VALUE),
                        offset(2))) {
            FetchResponse closed = open(0, start);
            assertThat(StatusTranslator.fromStatus(closed.getClosed()).map(LogFailure::error))
                    .as("%s: %s", start, closed)
                    .contains(LogError.LEADER_UNKNOWN);
            assertThat(closed.hasNext()).isFalse();
            assertThatThrownBy(() -> read(0, start)).hasMessageContaining("confirm its leader");
            assertThat(open(1, start).hasOpened()).isTrue();
        }
    }

    @Test
    void aDeposedLeaderServesTheRecordsThatItHas() {
        start(0, 1, 2);
        depose(0);

        for (StartPosition.Builder start :
                List.of(
                        StartPosition.newBuilder().setAnchor(Anchor.ANCHOR_EARLIEST),
                        StartPosition.newBuilder().setTimestampMs(0),
                        offset(0))) {
            assertThat(open(0, start).hasOpened()).isTrue();
            assertThat(read(0, start).getRecordsCount()).isEqualTo(1);
        }
    }

    @Test
    void aMinorityConfirmsNoLeader() {
        start(0, 1, 2, 3, 4);
        depose(0, 4);

        requireRefused(LATEST);
    }

    @Test
    void replicasInALaterEpochConfirmNoLeader() {
        start(0, 1, 2);
        depose(0);
        cluster.brokers()
                .forEach(other -> {
                    cluster.world().network().mend(0, other.id());
                    cluster.world().network().mend(other.id(), 0);
                });

        requireRefused(LATEST);
    }

    @Test
    void aClientMayAllowAStaleEndAlsoThroughAnotherBroker() {
        start(0, 1, 2);
        depose(0, 4);

        assertThat(list(4, LATEST, true).getPosition().getOffset()).isEqualTo(1);
    }

    @Test
    void oneFollowerConfirmsALeaderWithoutControllers() {
        start(0, 1, 2);
        cluster.controllers().forEach(SimNode::kill);
        cutOff(List.of(2));

        assertThat(list(0, LATEST, false).getPosition().getOffset()).isEqualTo(1);
    }

    @Test
    void theControllerConfirmsALeaderWithoutFollowers() {
        start(0, 1, 2);
        cutOff(List.of(1, 2));

        assertThat(list(0, LATEST, false).getPosition().getOffset()).isEqualTo(1);
    }

    private void start(Integer... replicas) {
        cluster.nodes().forEach(SimNode::start);
        await(() -> cluster.brokers().stream().allMatch(SimBroker::isReady));
        CreateTopicRequest.Builder request =
                CreateTopicRequest.newBuilder().setTopic(SimCluster.TOPIC);
        request.addAssignmentsBuilder().addAllBrokerIds(List.of(replicas));
        answer(
                AdminServiceGrpc.newFutureStub(cluster.clients().channelTo(0))
                        .createTopic(request.build()));
        append(0);
    }

    /** Cuts brokers off together, and lets the next leader acknowledge a second record. */
    private void depose(Integer... brokers) {
        cutOff(List.of(brokers));
        cluster.world().scheduler().runFor(Duration.ofSeconds(20));
        append(1);
    }

    private void cutOff(List<Integer> brokers) {
        for (SimNode other : cluster.nodes()) {
            if (!brokers.contains(other.id())) {
                brokers.forEach(broker -> cluster.world().network().cut(broker, other.id()));
                brokers.forEach(broker -> cluster.world().network().cut(other.id(), broker));
            }
        }
    }

    private void append(int broker) {
        answer(
                stub(broker)
                        .append(
                                AppendRequest.newBuilder()
                                        .setTopic(SimCluster.TOPIC)
                                        .addRecords(RecordForm.PLAIN.of("value"))
                                        .build()));
    }

    private void requireRefused(OffsetQuery query) {
        OffsetResult result = list(0, query, false);
        assertThat(StatusTranslator.fromStatus(result.getError()).map(LogFailure::error))
                .as("%s", result)
                .contains(LogError.LEADER_UNKNOWN);
    }

    private static OffsetQuery.Builder query() {
        return OffsetQuery.newBuilder().setTopic(SimCluster.TOPIC);
    }

    private OffsetResult list(int broker, OffsetQuery query, boolean allowStale) {
        return answer(
                        stub(broker)
                                .listOffsets(
                                        ListOffsetsRequest.newBuilder()
                                                .addQueries(query)
                                                .setAllowStale(allowStale)
                                                .build()))
                .getResults(0);
    }

    private static StartPosition.Builder offset(long offset) {
        return StartPosition.newBuilder().setPosition(Position.newBuilder().setOffset(offset));
    }

    private ReadResponse read(int broker, StartPosition.Builder start) {
        return answer(
                stub(broker)
                        .read(
                                ReadRequest.newBuilder()
                                        .setTopic(SimCluster.TOPIC)
                                        .setStart(start)
                                        .build()));
    }

    /** Returns the first response to a new slot. */
    private FetchResponse open(int broker, StartPosition.Builder start) {
        FirstResponse<FetchResponse> responses = new FirstResponse<>();
        LogServiceGrpc.newStub(cluster.clients().channelTo(broker))
                .fetch(responses)
                .onNext(
                        FetchRequest.newBuilder()
                                .setSlot(1)
                                .setOpen(
                                        FetchOpen.newBuilder()
                                                .setTopic(SimCluster.TOPIC)
                                                .setStart(start))
                                .build());
        return answer(responses.first);
    }

    private static final class FirstResponse<R> implements StreamObserver<R> {
        final SettableFuture<R> first = SettableFuture.create();

        @Override
        public void onNext(R response) {
            first.set(response);
        }

        @Override
        public void onError(Throwable thrown) {
            first.setException(thrown);
        }

        @Override
        public void onCompleted() {}
    }

    private LogServiceGrpc.LogServiceFutureStub stub(int broker) {
        return LogServiceGrpc.newFutureStub(cluster.clients().channelTo(broker));
    }

    private <R> R answer(ListenableFuture<R> call) {
        await(call::isDone);
        return Futures.getUnchecked(call);
    }

    private void await(BooleanSupplier condition) {
        assertThat(cluster.world().scheduler().runUntil(condition, Duration.ofMinutes(1))).isTrue();
    }
}
