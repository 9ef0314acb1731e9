// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.api.internal.v1.QueueRequest;
import io.taffrail.api.internal.v1.QueueResponse;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.queues.decide.PendingDeadLetter;
import io.taffrail.broker.queues.decide.TaskGrant;
import io.taffrail.broker.queues.decide.TaskId;
import io.taffrail.broker.queues.decide.TaskQueueSettings;
import io.taffrail.broker.queues.decide.TaskRecord;
import io.taffrail.broker.records.produce.InternalAppends;
import io.taffrail.broker.testing.FakeClusterView;
import io.taffrail.broker.testing.SampleCluster;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class DeadLetterCycleCheckTest {
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
    private final Map<String, String> sources = Map.of("b", "a", "c", "b", "a", "c", "out", "c");
    private final DeadLetterCycleCheck routes = new DeadLetterCycleCheck(this::answer, timer);

    @AfterEach
    void stopTimer() {
        timer.shutdownNow();
    }

    private CompletableFuture<List<Optional<QueueResponse>>> answer(QueueRequest request) {
        return CompletableFuture.completedFuture(
                List.of(
                        Optional.ofNullable(sources.get(request.getUseOfDeadTopic()))
                                .map(topic ->
                                        QueueResponse.newBuilder()
                                                .setIsUsed(true)
                                                .setTopicOfUser(topic)
                                                .build())));
    }

    private static TaskQueueSettings queue(String topic, String deadTopic) {
        return new TaskQueueSettings(
                topic, deadTopic, false, OptionalInt.empty(), 1, 1, OptionalLong.empty(), 0, 1);
    }

    @Test
    void inACircleThatExistsAlreadyARecordDiesOnlyOnce() {
        FakeClusterView cluster = new FakeClusterView();
        cluster.set(SampleCluster.withTopic(SampleCluster.withBrokers(1), "b", 1, 1));
        List<Integer> appended = new ArrayList<>();
        DeadLetterWriter letters =
                new DeadLetterWriter(
                        cluster,
                        routes,
                        (partition, batch) -> {
                            appended.add(batch.recordCount());
                            return CompletableFuture.completedFuture(
                                    new InternalAppends.Result(0, Optional.empty()));
                        },
                        Runnable::run,
                        Clock.SYSTEM);

        List<DeadLetterWriter.Result> results =
                letters.store(
                                "mail",
                                queue("a", "b"),
                                List.of(letter(0, "any"), letter(1, "taffrail-origin-group")))
                        .join();

        assertThat(appended).containsExactly(1);
        assertThat(results).map(result -> result.id().offset()).containsExactly(0L, 1L);
        assertThat(results.get(0).failure()).isEmpty();
        assertThat(results.get(1).failure().orElseThrow().message())
                .contains("circle", "from b back to a");
    }

    private static PendingDeadLetter letter(long offset, String header) {
        ConsumedRecord.Builder record = ConsumedRecord.newBuilder();
        record.addHeadersBuilder().setKey(header);
        return new PendingDeadLetter(
                new TaskId(new PartitionId(SampleCluster.topicId("a"), 0), offset, TaskGrant.NONE),
                new TaskRecord(
                        offset, 0, 0, 0, 0, Optional.empty(), new TaskContent("a", record.build())),
                1,
                "no");
    }

    @Test
    void aQueueBesideACircleIsNoPartOfIt() {
        assertThat(routes.refusalOfLetter(queue("c", "out")).join()).isEmpty();
        assertThat(routes.refusalOfNew(queue("out", "new")).join()).isEmpty();
    }

    @Test
    void anOutageOfAnotherCoordinatorStopsNoLetter() {
        DeadLetterCycleCheck down =
                new DeadLetterCycleCheck(
                        request ->
                                QueueCallFailures.future(
                                        LogFailure.of(LogError.LEADER_UNKNOWN, "down")),
                        timer);
        assertThat(down.refusalOfLetter(queue("a", "b")).join()).isEmpty();
        assertThat(down.refusalOfNew(queue("a", "b"))).isCompletedExceptionally();
    }
}
