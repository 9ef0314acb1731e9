// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.taffrail.api.internal.v1.JobCursor;
import io.taffrail.api.internal.v1.JobPlace;
import io.taffrail.api.internal.v1.JobState;
import io.taffrail.api.internal.v1.JobStates;
import io.taffrail.api.internal.v1.JobStep;
import io.taffrail.api.internal.v1.QueueRequest;
import io.taffrail.api.internal.v1.QueueResponse;
import io.taffrail.api.internal.v1.ScanJobs;
import io.taffrail.api.v1.TaskAction;
import io.taffrail.api.v1.TaskDescription;
import io.taffrail.api.v1.TaskState;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.queues.decide.QueueStatistics;
import io.taffrail.broker.queues.decide.TaskAdminDecisions;
import io.taffrail.broker.queues.decide.TaskStatus;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicId;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Answers the requests that list or change single tasks (jobs) at a queue's coordinator, and
 * converts their states to messages. Runs on the coordinators' thread.
 */
final class TaskStatusAnswers {
    /** States that a list can select. */
    static final Set<TaskState> UNFINISHED =
            Stream.of(TaskStatus.State.values())
                    .filter(state -> !state.hasEnded())
                    .map(TaskStatusAnswers::toProto)
                    .collect(Collectors.toUnmodifiableSet());

    private TaskStatusAnswers() {}

    static QueueResponse answer(TaskAdminDecisions jobs, QueueRequest request)
            throws RefusedException {
        JobStates.Builder answer = JobStates.newBuilder();
        if (request.hasScan()) {
            scan(jobs, request.getScan(), answer);
        }
        for (JobStep step : request.getJobs().getStepsList()) {
            find(jobs, step);
        } // so that a refusal has changed nothing
        for (JobStep step : request.getJobs().getStepsList()) {
            TaskStatus job = find(jobs, step);
            Optional<TaskStatus.Action> action = toModel(step.getAction());
            Optional<String> refusal =
                    action.flatMap(wanted ->
                            jobs.refusalOf(job, epochOf(step), step.getKeyHash(), wanted));
            TaskStatus before =
                    action.equals(Optional.of(TaskStatus.Action.CANCEL))
                            ? jobs.beforeCancellation(job)
                            : job;
            if (action.isPresent() && refusal.isEmpty() && !request.getValidateOnly()) {
                jobs.change(job, epochOf(step), step.getKeyHash(), action.get());
            }
            JobState.Builder state = toProto(before).setRefusal(refusal.orElse(""));
            jobs.letterOf(job).ifPresent(state::setLetterOffset);
            answer.addJobs(state);
        }
        return QueueResponse.newBuilder().setJobs(answer).build();
    }

    private static TaskStatus find(TaskAdminDecisions jobs, JobStep step) throws RefusedException {
        return jobs.find(partitionOf(step.getPlace()), step.getPlace().getOffset(), epochOf(step))
                .orElseThrow(() ->
                        new RefusedException(
                                LogFailure.of(
                                        LogError.LEADER_UNKNOWN,
                                        "the queue does not read all partitions of the topic yet")));
    }

    private static OptionalInt epochOf(JobStep step) {
        return step.hasLeaderEpoch() ? OptionalInt.of(step.getLeaderEpoch()) : OptionalInt.empty();
    }

    private static void scan(TaskAdminDecisions jobs, ScanJobs scan, JobStates.Builder answer) {
        Set<TaskStatus.State> states =
                Stream.of(TaskStatus.State.values())
                        .filter(state -> scan.getStatesList().contains(toProto(state)))
                        .collect(Collectors.toSet());
        boolean hasBegun = !scan.hasFrom();
        for (QueueStatistics.Partition partition : jobs.partitions()) {
            JobCursor.Builder cursor =
                    answer.addCursorsBuilder()
                            .setNext(place(partition.id(), partition.cursor().position().offset()))
                            .setUnfinishedOffset(partition.unfinishedOffset());
            partition
                    .cursor()
                    .limit()
                    .ifPresent(any -> cursor.setRedriveOffset(partition.cursor().redriveOffset()));
            boolean beginsHere = isSamePartition(cursor.getNext(), scan.getFrom());
            hasBegun |= beginsHere;
            if (hasBegun && answer.getJobsCount() < scan.getLimit()) {
                jobs.list(
                                partition.id(),
                                beginsHere ? scan.getFrom().getOffset() : 0,
                                states,
                                scan.getLimit() - answer.getJobsCount())
                        .forEach(job -> answer.addJobs(toProto(job)));
            }
        }
    }

    static boolean isSamePartition(JobPlace one, JobPlace other) {
        return one.getPartition() == other.getPartition()
                && one.getTopicId().equals(other.getTopicId());
    }

    private static PartitionId partitionOf(JobPlace place) {
        return new PartitionId(TopicId.parse(place.getTopicId()), place.getPartition());
    }

    static JobPlace place(PartitionId partition, long offset) {
        return JobPlace.newBuilder()
                .setTopicId(partition.topicId().toString())
                .setPartition(partition.partition())
                .setOffset(offset)
                .build();
    }

    private static JobState.Builder toProto(TaskStatus job) {
        TaskDescription.Builder description =
                TaskDescription.newBuilder()
                        .setState(toProto(job.state()))
                        .setAttempts(job.attempts())
                        .setLastError(job.error())
                        .setWorker(job.worker());
        if (job.dueMs() > 0) {
            description.setDueTimeMs(job.dueMs());
        }
        return JobState.newBuilder()
                .setPlace(place(job.partition(), job.offset()))
                .setDescription(description);
    }

    private static TaskState toProto(TaskStatus.State state) {
        return switch (state) {
            case UNREAD -> TaskState.TASK_STATE_UNREAD;
            case DELAYED -> TaskState.TASK_STATE_DELAYED;
            case WAITING -> TaskState.TASK_STATE_WAITING;
            case HELD -> TaskState.TASK_STATE_HELD;
            case DYING -> TaskState.TASK_STATE_DYING;
            case DEAD -> TaskState.TASK_STATE_DEAD;
            case DONE -> TaskState.TASK_STATE_DONE;
            case CANCELLED -> TaskState.TASK_STATE_CANCELLED;
            case DISCARDED -> TaskState.TASK_STATE_DISCARDED;
            case DROPPED -> TaskState.TASK_STATE_SKIPPED; // or expired, which its record tells
            case UNKNOWN -> TaskState.TASK_STATE_FINISHED; // the caller asks the letters
        };
    }

    static Optional<TaskStatus.Action> toModel(TaskAction action) {
        return Optional.ofNullable(
                switch (action) {
                    case TASK_ACTION_CANCEL -> TaskStatus.Action.CANCEL;
                    case TASK_ACTION_RETRY -> TaskStatus.Action.RETRY;
                    case TASK_ACTION_REDRIVE -> TaskStatus.Action.REDRIVE;
                    case TASK_ACTION_DISCARD -> TaskStatus.Action.DISCARD;
                    case TASK_ACTION_UNSPECIFIED, UNRECOGNIZED -> null;
                });
    }

    /** Returns the state for a client, of a job about which no dead letter tells more. */
    static TaskState shown(JobState job) {
        TaskState state = job.getDescription().getState();
        return state == TaskState.TASK_STATE_FINISHED ? TaskState.TASK_STATE_UNKNOWN : state;
    }
}
