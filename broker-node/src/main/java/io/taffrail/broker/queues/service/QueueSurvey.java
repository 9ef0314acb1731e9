// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.DescribeQueueResponse;
import io.taffrail.broker.coordinator.CoordinatorLoop;
import io.taffrail.broker.coordinator.LeaderQueries;
import io.taffrail.broker.coordinator.LeaderQueries.Question;
import io.taffrail.broker.queues.decide.QueueCoordinatorState;
import io.taffrail.broker.queues.decide.QueueStatistics;
import io.taffrail.broker.queues.decide.TaskQueue;
import io.taffrail.model.LogFailure;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Regularly compares the queues of one coordinator with the start and end offsets of their
 * partitions. It finds the records that retention has deleted (Q12), and the numbers for
 * descriptions, metrics and health. All callers that wait share the next survey. Belongs to the
 * coordinators' thread.
 */
final class QueueSurvey {
    private static final long INTERVAL_NANOS = Duration.ofSeconds(5).toNanos();

    private final CoordinatorLoop loop;
    private final QueueEnvironment environment;
    private final QueueCoordinatorState queues;
    private final QueueWriteRounds rounds;
    private final List<CompletableFuture<SortedMap<String, DescribeQueueResponse>>> ofNext =
            new ArrayList<>();
    private final List<CompletableFuture<SortedMap<String, DescribeQueueResponse>>> ofRunning =
            new ArrayList<>();
    private boolean running;
    private long dueNanos;

    QueueSurvey(
            CoordinatorLoop loop,
            QueueEnvironment environment,
            QueueCoordinatorState queues,
            QueueWriteRounds rounds) {
        this.loop = loop;
        this.environment = environment;
        this.queues = queues;
        this.rounds = rounds;
        this.dueNanos = environment.clock().nanoTime();
    }

    /** Completes {@code answer} with the descriptions of a survey that begins after this call. */
    void next(CompletableFuture<SortedMap<String, DescribeQueueResponse>> answer) {
        ofNext.add(answer);
        begin();
    }

    void tick() {
        if (queues.all().isEmpty()) {
            environment.reports().withdraw(this);
        } else if (environment.clock().nanoTime() - dueNanos >= 0) {
            begin();
        }
    }

    private void begin() {
        if (running) {
            return;
        }
        running = true;
        dueNanos = environment.clock().nanoTime() + INTERVAL_NANOS;
        ofRunning.addAll(ofNext);
        ofNext.clear();
        List<Question> ends =
                queues.all().values().stream()
                        .flatMap(queue -> queue.partitions().stream())
                        .flatMap(each ->
                                Stream.of(Question.earliest(each.id()), Question.latest(each.id())))
                        .toList();
        ask(ends, ends, this::onEnds);
    }

    /** Asks about the committed records, and about all records. */
    private void ask(List<Question> committed, List<Question> all, Consumer<SurveyAnswers> then) {
        LeaderQueries leaders = environment.leaders();
        var _ =
                leaders.ask(committed)
                        .thenCombine(leaders.uncommitted().ask(all), SurveyAnswers::new)
                        .thenAccept(answers ->
                                loop.run(() -> {
                                    if (loop.ended().isEmpty()) {
                                        then.accept(answers);
                                    }
                                }));
    }

    private void onEnds(SurveyAnswers ends) {
        BacklogScan census = new BacklogScan(loop, environment);
        queues.all().values().forEach(queue -> update(queue, ends, census));
        census.run(() -> onCounted(ends));
    }

    private void onCounted(SurveyAnswers ends) {
        SortedMap<String, QueueStatistics> figures = new TreeMap<>();
        queues.all().forEach((name, queue) -> figures.put(name, queue.figures()));
        List<QueueStatistics.Partition> partitions =
                figures.values().stream().flatMap(each -> each.partitions().stream()).toList();
        List<Question> oldest = figures.values().stream().flatMap(ends::appendTimes).toList();
        List<Question> blocked =
                partitions.stream().flatMap(each -> ends.firstBlocked(each).stream()).toList();
        rounds.afterCommit(
                () -> ask(oldest, blocked, times -> finish(figures, ends.with(times))), this::fail);
    }

    private static void update(TaskQueue queue, SurveyAnswers ends, BacklogScan census) {
        for (QueueStatistics.Partition partition : queue.partitions()) {
            ends.start(partition).ifPresent(start -> queue.onLogStart(partition.id(), start));
            ends.end(partition).ifPresent(end -> queue.onEnd(partition.id(), end));
            ends.stableEnd(partition).ifPresent(end -> census.add(queue, partition, end));
        }
    }

    private void finish(SortedMap<String, QueueStatistics> figures, SurveyAnswers results) {
        QueueDescriptions descriptions =
                new QueueDescriptions(
                        environment.cluster().image(),
                        environment.defaults(),
                        results,
                        environment.clock().wallMs());
        SortedMap<String, DescribeQueueResponse> described = new TreeMap<>();
        figures.forEach((name, each) -> described.put(name, descriptions.of(name, each)));
        environment
                .reports()
                .publish(
                        this,
                        described.entrySet().stream()
                                .map(each ->
                                        descriptions.report(
                                                each.getValue().getQueue(),
                                                figures.get(each.getKey())))
                                .toList(),
                        environment.memory().usedBytes());
        ofRunning.forEach(answer -> answer.complete(described));
        goOn();
    }

    /** Fails the running survey. Metrics show nothing then, instead of old figures. */
    private void fail(LogFailure why) {
        environment.reports().withdraw(this);
        ofRunning.forEach(
                answer -> answer.completeExceptionally(StatusTranslator.toException(why)));
        goOn();
    }

    private void goOn() {
        ofRunning.clear();
        running = false;
        if (!ofNext.isEmpty() && loop.ended().isEmpty()) {
            begin();
        }
    }

    void end(LogFailure why) {
        ofRunning.addAll(ofNext);
        ofNext.clear();
        fail(why);
    }
}
