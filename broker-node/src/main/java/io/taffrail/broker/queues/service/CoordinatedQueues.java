// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.LeaveQueue;
import io.taffrail.api.internal.v1.QueueRequest;
import io.taffrail.api.internal.v1.QueueResponse;
import io.taffrail.api.v1.DescribeQueueResponse;
import io.taffrail.api.v1.PutMode;
import io.taffrail.api.v1.TaskAction;
import io.taffrail.broker.TimeLimit;
import io.taffrail.broker.coordinator.CoordinatorLoop;
import io.taffrail.broker.coordinator.QueueCoordinator;
import io.taffrail.broker.coordinator.state.DecisionTime;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.RetentionHold;
import io.taffrail.broker.queues.decide.QueueCoordinatorState;
import io.taffrail.broker.queues.decide.QueueRecord;
import io.taffrail.broker.queues.decide.QueueTable;
import io.taffrail.broker.queues.decide.RestoredQueue;
import io.taffrail.broker.queues.decide.TaskDelivery;
import io.taffrail.broker.queues.decide.TaskGrant;
import io.taffrail.broker.queues.decide.TaskQueue;
import io.taffrail.broker.queues.decide.TaskQueueSettings;
import io.taffrail.broker.queues.decide.WorkerIdentity;
import io.taffrail.broker.queues.decide.WorkerPoll;
import io.taffrail.broker.records.forward.PollAnswer;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * Runs the work queues of one coordinator. Events change their state in memory at once. Each pass
 * of the coordinator's loop then assigns tasks to workers, begins reads, and hands all changes to
 * {@link QueueWriteRounds}.
 */
final class CoordinatedQueues implements QueueCoordinator {
    private static final LogFailure FILLED_MEANWHILE =
            LogFailure.of(
                    LogError.DISK_FULL,
                    "the disk of the queue's coordinator is full. It had accepted this change, which may still take effect when there is room");

    private final CoordinatorLoop loop;
    private final QueueEnvironment environment;
    private final QueueWriteRounds rounds;
    private final QueueCoordinatorState queues;
    private final QueueReads reads;
    private final QueueBurials burials;
    private final QueueSurvey survey;
    private final WaitingPolls polls = new WaitingPolls();

    /** Queues that have had an event since their last turn. */
    private final Set<String> touched = new LinkedHashSet<>();

    private long unsentBytes;

    CoordinatedQueues(
            CoordinatorLoop loop,
            QueueTable table,
            TaskGrant lastGrant,
            QueueEnvironment environment) {
        this.loop = loop;
        this.environment = environment;
        this.rounds = new QueueWriteRounds(loop, environment.timer());
        this.queues = QueueCoordinatorState.begin(table, lastGrant, environment.memory(), now());
        this.reads =
                new QueueReads(
                        loop,
                        environment,
                        (name, queue, read, result) ->
                                ifPresent(name, queue, () -> queue.onRead(read, result, now())));
        this.burials = new QueueBurials(loop, environment, rounds, this::ifPresent);
        this.survey = new QueueSurvey(loop, environment, queues, rounds);
        follow(environment.cluster().image(), false);
    }

    private DecisionTime now() {
        return new DecisionTime(rounds.ms(), environment.dueClock().wallMs(), OptionalLong.empty());
    }

    // Requests

    @Override
    public CompletableFuture<QueueResponse> answer(
            QueueRequest request, Predicate<String> isGroup) {
        return QueueCallFailures.unlessRefused(() -> dispatch(request, isGroup));
    }

    @Override
    public CompletableFuture<PollAnswer> poll(QueueRequest request) {
        return QueueCallFailures.unlessRefused(() ->
                poll(
                        request.getQueue(),
                        request.getPoll().getTopic(),
                        WorkTranslator.toPoll(request)));
    }

    private CompletableFuture<QueueResponse> dispatch(
            QueueRequest request, Predicate<String> isGroup) throws RefusedException {
        String name = request.getQueue();
        return switch (request.getRequestCase()) {
            case POLL -> poll(request).thenApply(PollAnswer::toMessage);
            case LEAVE ->
                    leave(
                            name,
                            WorkTranslator.holder(request, request.getLeave().getResume()),
                            request.getLeave());
            case SETTLE -> settle(name, DecodedSettleRequest.of(request));
            case SETTINGS -> change(name, () -> settingsOf(name));
            case DESCRIBE ->
                    surveyed()
                            .thenApply(all -> QueueListings.describe(all, name))
                            .thenCompose(described -> withPositions(described, request));
            case LIST -> surveyed().thenApply(all -> QueueListings.list(all, request));
            case PUT, CANCEL_REPETITIONS, PLACE ->
                    QueueChanges.awaitTopics(request, environment.cluster())
                            .thenCompose(known -> operate(request, isGroup));
            case RESET, REDRIVE ->
                    QueueChanges.awaitTopics(request, environment.cluster())
                            .thenCompose(known -> counted())
                            .thenCompose(counted -> operate(request, isGroup));
            case DELETE, CONTROL -> operate(request, isGroup);
            case SCAN, JOBS ->
                    command(
                            request,
                            () -> TaskStatusAnswers.answer(find(name).jobs(now()), request));
            case USE_OF_DEAD_TOPIC -> change(name, () -> useOf(request.getUseOfDeadTopic()));
            case REQUEST_NOT_SET ->
                    throw RefusedException.invalidArgument(
                            "request", "this broker does not know the request");
        };
    }

    private CompletableFuture<QueueResponse> withPositions(
            QueueResponse described, QueueRequest request) {
        String name = request.getQueue();
        MetadataImage image = environment.cluster().image();
        return request.getWithPositions()
                ? change(name, () -> QueuePlacement.describe(find(name), described, image))
                : CompletableFuture.completedFuture(described);
    }

    private QueueResponse useOf(String deadTopic) {
        Optional<String> topic =
                queues.all().values().stream()
                        .map(TaskQueue::settings)
                        .filter(settings -> settings.deadTopic().equals(deadTopic))
                        .map(TaskQueueSettings::topic)
                        .findFirst();
        return QueueResponse.newBuilder()
                .setIsUsed(topic.isPresent())
                .setTopicOfUser(topic.orElse(""))
                .build();
    }

    private QueueResponse settingsOf(String name) throws RefusedException {
        return QueueResponse.newBuilder()
                .setSettings(QueueRequestChecks.toProto(find(name).settings()))
                .build();
    }

    /** Work on the coordinators' thread, which completes the answer sooner or later. */
    private interface Handler<T> {
        void handle(CompletableFuture<T> answer) throws RefusedException;
    }

    private <T> CompletableFuture<T> onThread(Handler<T> handler) {
        CompletableFuture<T> answer = new CompletableFuture<>();
        loop.run(() -> {
            if (loop.ended().isPresent()) {
                fail(answer, loop.ended().get());
                return;
            }
            try {
                handler.handle(answer);
            } catch (RefusedException e) {
                // after the commit, because the refusal rests on the state
                rounds.afterCommit(() -> fail(answer, e.failure()), why -> fail(answer, why));
            } catch (RuntimeException e) {
                fail(
                        answer,
                        LogFailure.of(LogError.RECONNECT, "the queue's coordinator starts again"));
                throw e;
            }
        });
        return answer;
    }

    private static void fail(CompletableFuture<?> answer, LogFailure why) {
        answer.completeExceptionally(StatusTranslator.toException(why));
    }

    /** Change of the state, with its answer. */
    private interface Change {
        QueueResponse apply() throws RefusedException;
    }

    private CompletableFuture<QueueResponse> change(String name, Change change) {
        return onThread(answer -> {
            QueueResponse response = change.apply();
            touch(name);
            rounds.afterCommit(() -> answer.complete(response), why -> fail(answer, why));
        });
    }

    /**
     * Runs the request of an operator. A change cannot be taken back once it is in memory, so a
     * full disk refuses it before.
     */
    private CompletableFuture<QueueResponse> command(QueueRequest request, Change change) {
        return onThread(answer -> {
            boolean writes = writes(request);
            if (writes && environment.isDiskFull().getAsBoolean()) {
                fail(
                        answer,
                        LogFailure.of(
                                LogError.DISK_FULL,
                                "the disk of the queue's coordinator is full, so nothing was changed"));
                return;
            }
            QueueResponse response = change.apply();
            touch(request.getQueue());
            rounds.afterCommit(
                    () -> answer.complete(response),
                    why ->
                            fail(
                                    answer,
                                    writes && why.error() == LogError.DISK_FULL
                                            ? FILLED_MEANWHILE
                                            : why));
        });
    }

    /** Workers create their queue whenever they start, which writes nothing if it exists. */
    private boolean writes(QueueRequest request) {
        return !request.getValidateOnly()
                && switch (request.getRequestCase()) {
                    case SCAN, JOBS ->
                            request.getJobs().getStepsList().stream()
                                    .anyMatch(step ->
                                            step.getAction() != TaskAction.TASK_ACTION_UNSPECIFIED);
                    case PUT ->
                            request.getPut().getMode() != PutMode.PUT_MODE_CREATE
                                    || queues.find(request.getQueue()).isEmpty();
                    default -> true;
                };
    }

    private CompletableFuture<QueueResponse> operate(
            QueueRequest request, Predicate<String> isGroup) {
        return command(
                request,
                () -> {
                    QueueResponse response =
                            QueueChanges.apply(
                                    queues, request, isGroup, environment.cluster().image(), now());
                    queues.find(request.getQueue())
                            .ifPresentOrElse(
                                    queue -> follow(queue, environment.cluster().image(), false),
                                    () -> reads.forget(request.getQueue()));
                    return response;
                });
    }

    private CompletableFuture<SortedMap<String, DescribeQueueResponse>> surveyed() {
        return onThread(survey::next);
    }

    /**
     * Waits briefly for a survey, so that an answer counts records and not offsets (Q15). Never
     * fails.
     */
    private CompletableFuture<Boolean> counted() {
        return new TimeLimit(environment.timer(), Duration.ofSeconds(2))
                .orElse(surveyed().handle((all, thrown) -> thrown == null), false);
    }

    private TaskQueue find(String name) throws RefusedException {
        return QueueChanges.find(queues, name);
    }

    private CompletableFuture<PollAnswer> poll(String name, String topic, WorkerPoll poll) {
        return onThread(answer -> {
            TaskQueue queue = find(name);
            if (!queue.settings().topic().equals(topic)) {
                throw new RefusedException(
                        LogFailure.of(
                                LogError.UNKNOWN_GROUP,
                                "queue %s was deleted, and created again for another topic"
                                        .formatted(name)));
            }
            QueueChanges.require(queue.poll(poll, now()));
            polls.add(name, poll, answer);
            touch(name);
        });
    }

    private CompletableFuture<QueueResponse> leave(
            String name, WorkerIdentity holder, LeaveQueue leave) {
        return change(
                name,
                () -> {
                    find(name).leave(holder, leave.getStream(), leave.getMayRun(), now());
                    polls.end(name, holder, leave.getStream());
                    return QueueResponse.getDefaultInstance();
                });
    }

    private CompletableFuture<QueueResponse> settle(String name, DecodedSettleRequest settlement) {
        return change(
                name,
                () ->
                        QueueResponse.newBuilder()
                                .setSettle(settlement.applyTo(find(name), now()))
                                .build());
    }

    @Override
    public CompletableFuture<Boolean> restore(
            RestoredQueue former, String topic, TopicId topicId, Predicate<String> isGroup) {
        return onThread(answer -> {
            QueueChanges.require(queues.refusalOfRestore(former));
            boolean isRestored =
                    !isGroup.test(former.name()) && queues.restore(former, topic, topicId, now());
            touch(former.name());
            rounds.afterCommit(() -> answer.complete(isRestored), why -> fail(answer, why));
        });
    }

    // Other events

    @Override
    public boolean has(String queue) {
        return queues.find(queue).isPresent();
    }

    @Override
    public Optional<RetentionHold> holdOn(
            String topic, PartitionId partition, NavigableMap<Integer, Long> epochStarts) {
        return queues.holdOn(topic, partition, epochStarts);
    }

    @Override
    public void tick() {
        rounds.tick();
        DecisionTime now = now();
        queues.all()
                .forEach((name, queue) -> {
                    queue.tick(now);
                    touch(name);
                });
        survey.tick();
    }

    @Override
    public void follow(MetadataImage image, boolean confirmed) {
        queues.all().values().forEach(queue -> follow(queue, image, confirmed));
        reads.follow(image);
        if (confirmed) {
            queues.forgetLetters(partition -> isDeleted(image, partition));
        }
    }

    private static boolean isDeleted(MetadataImage confirmed, PartitionId partition) {
        return confirmed.topic(partition.topicId()).isEmpty()
                && !confirmed.tiers().backups().awaits(partition.topicId());
    }

    private void follow(TaskQueue queue, MetadataImage image, boolean confirmed) {
        TaskQueueSettings settings = queue.settings();
        queue.follow(
                QueueTopics.partitions(image, settings.topic()),
                QueueTopics.partitions(image, settings.deadTopic()),
                partition -> confirmed && isDeleted(image, partition));
        queue.onFeatureLevel(image.featureLevel());
        queue.onPolicy(
                image.topic(settings.topic())
                        .filter(topic -> QueueTopics.isCompacted(topic, environment.defaults()))
                        .isPresent());
    }

    /** Passes the result of earlier work to its queue, unless that has been deleted since. */
    private void ifPresent(String name, TaskQueue queue, Runnable event) {
        if (queues.find(name).equals(Optional.of(queue))) {
            event.run();
            touch(name);
        }
    }

    private void touch(String name) {
        touched.add(name);
        loop.turnSoon();
    }

    // Turns

    @Override
    public boolean decideNext() {
        if (rounds.hasUnwritten()) {
            return rounds.writeNext();
        }
        if (touched.isEmpty() && !rounds.isWanted()) {
            return false;
        }
        DecisionTime now = now();
        touched.removeIf(
                name -> queues.find(name).map(queue -> proceed(name, queue, now)).orElse(true));
        if (!rounds.mayBegin()) {
            return false;
        }
        List<QueueRecord> records = queues.takeRecords();
        if (!records.isEmpty()) {
            TaskGrant last = queues.lastGrant();
            rounds.afterCommit(() -> queues.onCommitted(last), why -> {});
        }
        rounds.begin(QueueRecords.batches(records, environment.clock().wallMs()));
        return true;
    }

    /**
     * Gives a queue its turn. Returns false if it needs another before the next round. A backlog is
     * dealt only then, because its deliveries wait for that round anyway, and so become fewer and
     * larger.
     */
    private boolean proceed(String name, TaskQueue queue, DecisionTime now) {
        boolean deals = !(rounds.isInProgress() && queue.hasBacklog());
        if (deals) {
            queue.deal(now).forEach(delivery -> deliver(name, delivery));
        }
        burials.begin(name, queue);
        if (unsentBytes == 0 || environment.transit().hasRoomForDeliveries()) {
            queue.takeReads(now, environment.transit().spareTaskReads())
                    .forEach(read -> reads.begin(name, queue, read));
        }
        return deals;
    }

    private void deliver(String name, TaskDelivery delivery) {
        CompletableFuture<PollAnswer> answer = polls.take(name, delivery.poll());
        environment.reports().onDelivery(delivery);
        if (!delivery.runs().isEmpty()) {
            rounds.onTasksDealt(delivery.poll().holder().isTaker());
        }
        if (delivery.isReserved()) {
            answer.complete(WorkTranslator.toAnswer(name, delivery));
            return;
        }
        long bytes = delivery.heapBytes();
        countUnsent(bytes);
        rounds.afterCommit(
                () -> {
                    countUnsent(-bytes);
                    answer.complete(WorkTranslator.toAnswer(name, delivery));
                },
                why -> {
                    countUnsent(-bytes);
                    fail(answer, why);
                });
    }

    private void countUnsent(long bytes) {
        unsentBytes += bytes;
        environment.transit().addUnsent(bytes);
    }

    // The end

    @Override
    public long lastGrant() {
        return queues.lastGrant().number();
    }

    @Override
    public void onEnd(LogFailure why) {
        queues.close();
        rounds.refuse(why);
        polls.endAll(why);
        reads.close();
        survey.end(why);
    }
}
