// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.JobPlace;
import io.taffrail.api.internal.v1.JobState;
import io.taffrail.api.internal.v1.JobStates;
import io.taffrail.api.internal.v1.JobStep;
import io.taffrail.api.internal.v1.JobSteps;
import io.taffrail.api.internal.v1.QueueRequest;
import io.taffrail.api.internal.v1.QueueResponse;
import io.taffrail.api.internal.v1.ScanJobs;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.Isolation;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.api.v1.QueueSettings;
import io.taffrail.api.v1.ReadRequest;
import io.taffrail.api.v1.ReadResponse;
import io.taffrail.api.v1.TaskDescription;
import io.taffrail.api.v1.TaskName;
import io.taffrail.api.v1.TaskState;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;

/**
 * Gives one operator's call about single tasks access to their queue: it asks the queue's
 * coordinator, and reads the records of its topic and its dead-letter topic. Thread-safe.
 */
record RemoteQueue(
        String name,
        QueueSettings settings,
        MetadataImage image,
        QueueRouter router,
        QueueService.Environment environment,
        BooleanSupplier isCancelled) {
    /** Size of the records that one call reads to fill a page, or to find letters. */
    static final long SEARCHED_BYTES = 64 << 20;

    CompletableFuture<JobStates> scan(ScanJobs.Builder scan) {
        return router.askPatiently(QueueRequest.newBuilder().setQueue(name).setScan(scan).build())
                .thenApply(QueueResponse::getJobs);
    }

    /** Completes with the state of each job before its step. */
    CompletableFuture<List<JobState>> take(List<JobStep> steps, boolean validateOnly) {
        if (steps.isEmpty()) {
            return completedFuture(List.of());
        }
        return router.askPatiently(
                        QueueRequest.newBuilder()
                                .setQueue(name)
                                .setJobs(JobSteps.newBuilder().addAllSteps(steps))
                                .setValidateOnly(validateOnly)
                                .build())
                .thenApply(answer -> answer.getJobs().getJobsList());
    }

    /** Returns the place of a job, or empty if its partition does not exist. */
    Optional<JobPlace> placeOf(TaskName job) {
        return image.topic(job.getTopic())
                .filter(topic -> job.getPartition() < topic.partitions().size())
                .map(topic ->
                        TaskStatusAnswers.place(
                                new PartitionId(topic.topic().topicId(), job.getPartition()),
                                job.getOffset()));
    }

    boolean knows(JobPlace place) {
        return image.topic(TopicId.parse(place.getTopicId())).isPresent();
    }

    TaskName nameOf(JobPlace place) {
        return TaskName.newBuilder()
                .setTopic(
                        image.topic(TopicId.parse(place.getTopicId())).orElseThrow().topic().name())
                .setPartition(place.getPartition())
                .setOffset(place.getOffset())
                .build();
    }

    boolean isLetter(JobPlace place) {
        return nameOf(place).getTopic().equals(settings.getDeadTopic());
    }

    static JobStep stepAt(JobPlace partition, ConsumedRecord record) {
        return JobStep.newBuilder()
                .setPlace(partition.toBuilder().setOffset(record.getOffset()))
                .setLeaderEpoch(record.getLeaderEpoch())
                .setKeyHash(record.hasKey() ? TaskReader.hash(record.getKey()) : 0)
                .build();
    }

    /**
     * Reads committed records. An offset outside the log gets none, and the position at which to go
     * on.
     */
    CompletableFuture<ReadResponse> read(JobPlace from, int maxRecords) {
        return read(from, maxRecords, Isolation.ISOLATION_READ_COMMITTED);
    }

    private CompletableFuture<ReadResponse> read(
            JobPlace from, int maxRecords, Isolation isolation) {
        if (isCancelled.getAsBoolean()) {
            return QueueCallFailures.future(
                    LogFailure.of(LogError.RECONNECT, "the call was cancelled"));
        }
        ReadRequest.Builder request =
                requestFor(from).setMaxRecords(maxRecords).setIsolation(isolation);
        request.getStartBuilder().getPositionBuilder().setOffset(from.getOffset());
        return environment
                .fetch()
                .read(request.build())
                .exceptionallyCompose(thrown -> {
                    LogFailure why = QueueCallFailures.of(thrown);
                    if (why.error() != LogError.OFFSET_OUT_OF_RANGE) {
                        return CompletableFuture.failedFuture(thrown);
                    }
                    ReadResponse.Builder none = ReadResponse.newBuilder();
                    none.getNextBuilder()
                            .setOffset(
                                    Math.max(
                                            from.getOffset(),
                                            Long.parseLong(
                                                    why.metadata()
                                                            .getOrDefault(
                                                                    "log_start_offset", "0"))));
                    return completedFuture(none.build());
                });
    }

    /**
     * Returns the place of a partition's first record from a time on, but not below {@code from}.
     * Its offset is the largest number if there is none.
     */
    CompletableFuture<JobPlace> skipTo(long timeMs, JobPlace from) {
        OffsetQuery.Builder query =
                OffsetQuery.newBuilder()
                        .setTopic(nameOf(from).getTopic())
                        .setTopicId(from.getTopicId())
                        .setPartition(from.getPartition())
                        .setTimestampMs(timeMs);
        return environment
                .fetch()
                .listOffsets(ListOffsetsRequest.newBuilder().addQueries(query).build())
                .thenApply(response -> offsetOf(response.getResults(0)))
                .thenApply(offset ->
                        from.toBuilder().setOffset(Math.max(from.getOffset(), offset)).build());
    }

    private static long offsetOf(OffsetResult result) {
        if (result.hasError()) {
            throw StatusTranslator.toException(result.getError());
        }
        return result.hasPosition() ? result.getPosition().getOffset() : Long.MAX_VALUE;
    }

    private ReadRequest.Builder requestFor(JobPlace from) {
        return ReadRequest.newBuilder()
                .setTopic(nameOf(from).getTopic())
                .setTopicId(from.getTopicId())
                .setPartition(from.getPartition());
    }

    /** Like {@link #read}, but goes on behind an open transaction, also with its records. */
    CompletableFuture<ReadResponse> readToTheEnd(JobPlace from, int maxRecords) {
        return read(from, maxRecords)
                .thenCompose(found ->
                        found.getNext().getOffset() == from.getOffset()
                                ? read(from, maxRecords, Isolation.ISOLATION_READ_UNCOMMITTED)
                                : completedFuture(found));
    }

    /** Reads one record, if asked also one that an open transaction holds back. */
    CompletableFuture<Optional<ConsumedRecord>> recordAt(JobPlace place, boolean seesUncommitted) {
        return (seesUncommitted ? readToTheEnd(place, 1) : read(place, 1))
                .thenApply(found ->
                        found.getRecordsList().stream()
                                .filter(record -> record.getOffset() == place.getOffset())
                                .findAny());
    }

    /**
     * Adds to the coordinator's knowledge what the job's record says. A letter gets the name of its
     * origin.
     */
    TaskDescription describe(JobState state, Optional<ConsumedRecord> record) {
        TaskName own = nameOf(state.getPlace());
        TaskDescription.Builder job =
                state.getDescription().toBuilder()
                        .setName(own)
                        .setState(TaskStatusAnswers.shown(state));
        if (isLetter(state.getPlace())) {
            job.setLetter(own);
        }
        record.map(found -> new TaskContent(own.getTopic(), found))
                .ifPresent(content -> {
                    long nowMs = environment.dueClock().wallMs();
                    long delayMs = job.hasLetter() ? 0 : settings.getDelayMs();
                    long dueMs =
                            Math.max(
                                    Math.max(
                                            job.getDueTimeMs(),
                                            DeliveryTime.ofRecord(content).dueMs()),
                                    delayMs == 0
                                            ? 0
                                            : content.record().getAppendTimeMs() + delayMs);
                    if (job.getState() == TaskState.TASK_STATE_UNREAD && dueMs > nowMs) {
                        job.setState(TaskState.TASK_STATE_DELAYED).setDueTimeMs(dueMs);
                    }
                    if (job.hasLetter()) {
                        DeadLetterHeaders.describe(content, settings.getTopic(), job);
                    }
                });
        return job.build();
    }

    /** Runs a step for one item after the other, so that a call holds the memory of one read. */
    static <T, R> CompletableFuture<List<R>> inTurn(
            List<T> items, Function<T, CompletableFuture<R>> step) {
        List<R> results = new ArrayList<>();
        CompletableFuture<?> last = completedFuture(null);
        for (T item : items) {
            last = last.thenCompose(done -> step.apply(item)).thenAccept(results::add);
        }
        return last.thenApply(done -> results);
    }
}
