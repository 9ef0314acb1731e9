// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.internal.v1.AllocateProducerIdsResponse;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.broker.testing.FakePartitionLeader;
import io.taffrail.model.Clock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that calls which wait cannot fill the heap. */
class WaitingCallsTest {
    private ProduceFixture fixture;

    @BeforeEach
    void start(@TempDir Path directory) {
        fixture = new ProduceFixture(directory);
        fixture.controller.onAllocateProducerIds(CompletableFuture::new);
    }

    @AfterEach
    void stop() throws Exception {
        fixture.close();
    }

    @Test
    void onlyALimitedNumberWaitsForNewIds() {
        ProducerIdAllocator ids =
                new ProducerIdAllocator(fixture.controller, Duration.ofSeconds(10), () -> 0);
        for (int i = 0; i < ProducerIdAllocator.MAX_WAITERS; i++) {
            assertThat(ids.next()).isNotDone();
        }
        assertThatThrownBy(() -> ids.next().getNow(0L)).hasMessageContaining("retry later");
    }

    @Test
    void onlyALimitedNumberWaitsForTheCheckOfAnId() {
        ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
        try {
            AllocatedProducerIds ids =
                    new AllocatedProducerIds(fixture.controller, timer, Clock.SYSTEM);
            // Some wait for the question in progress, and the others for the next one.
            assertThat(
                            Stream.generate(() -> ids.find(7).getNow(null))
                                    .limit(2L * ProducerIdAllocator.MAX_WAITERS + 1))
                    .contains(AllocatedProducerIds.Answer.TOO_MANY_WAITERS);
        } finally {
            timer.shutdownNow();
        }
    }

    @Test
    void cancelledAppendEndsItsCallToTheLeader(@TempDir Path other) throws Exception {
        ProduceFixture there = new ProduceFixture(other);
        try {
            FakePartitionLeader leader = there.lead(0);
            leader.holdCommits();
            fixture.partitions.put("orders", 0, there.asSeenElsewhere(leader));
            AppendRequest.Builder request =
                    AppendRequest.newBuilder().setTopic("orders").setPartition(0);
            var call =
                    LogServiceGrpc.newFutureStub(fixture.channel)
                            .withDeadlineAfter(1, TimeUnit.HOURS)
                            .append(request.addRecords(ProduceFixture.newRecord("a")).build());
            Waiting.until(() -> leader.logEndOffset() == 1);

            call.cancel(true);

            Waiting.until(() -> there.observer.openSlots.get() == 0);
        } finally {
            there.close();
        }
    }

    @Test
    void cancelledAppendsStopWaitingForTheirTopicLeaderAndAcks() {
        var _ = fixture.partitions.putPending("orders", 0);
        FakePartitionLeader leader = fixture.lead(1);
        leader.holdCommits();
        var stub = LogServiceGrpc.newFutureStub(fixture.channel);
        AppendRequest.Builder request =
                AppendRequest.newBuilder()
                        .setTopic("orders")
                        .addRecords(ProduceFixture.newRecord("a"));
        var calls =
                List.of(
                        stub.append(request.build()),
                        stub.append(request.setPartition(0).build()),
                        stub.append(request.setPartition(1).build()));
        Waiting.until(() -> fixture.partitions.queries().size() == 3 && leader.logEndOffset() == 1);

        calls.forEach(call -> call.cancel(true));

        Waiting.until(() -> fixture.observer.failures.size() == 3);
    }

    @Test
    void aRestoreEndsTheBlockOfIdsThatTheLostClusterHasUsedToo() {
        AtomicLong lowest = new AtomicLong(1);
        fixture.controller.onAllocateProducerIds(() ->
                CompletableFuture.completedFuture(
                        AllocateProducerIdsResponse.newBuilder()
                                .setFirstProducerId(lowest.get())
                                .setCount(1_000)
                                .build()));
        ProducerIdAllocator ids =
                new ProducerIdAllocator(fixture.controller, Duration.ofSeconds(10), lowest::get);
        assertThat(ids.next().join()).isEqualTo(1);

        lowest.set(5_000);

        assertThat(ids.next().join()).isEqualTo(5_000);
    }
}
