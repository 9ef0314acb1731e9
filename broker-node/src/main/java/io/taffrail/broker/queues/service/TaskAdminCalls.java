// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import io.grpc.Context;
import io.taffrail.api.internal.v1.JobState;
import io.taffrail.api.internal.v1.JobStep;
import io.taffrail.api.internal.v1.QueueRequest;
import io.taffrail.api.v1.ChangeTasksRequest;
import io.taffrail.api.v1.ChangeTasksResponse;
import io.taffrail.api.v1.ListTasksRequest;
import io.taffrail.api.v1.ListTasksResponse;
import io.taffrail.api.v1.TaskAction;
import io.taffrail.api.v1.TaskChange;
import io.taffrail.api.v1.TaskName;
import io.taffrail.api.v1.TaskState;
import io.taffrail.broker.security.CallRights;
import io.taffrail.broker.transport.connection.ListPage;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Handles ListTasks and ChangeTasks, with which operators inspect and change single tasks of a
 * queue. The broker that the client calls reads the records that they need, so that no search holds
 * up a coordinator (Q22). Thread-safe.
 */
record TaskAdminCalls(QueueRouter router, QueueService.Environment environment) {
    private static final Duration CATCH_UP = Duration.ofSeconds(2);

    CompletableFuture<ListTasksResponse> list(ListTasksRequest request) throws RefusedException {
        QueueRequestChecks.check(request);
        TaskListPager.Place start =
                TaskListPager.Place.of(ListPage.of(request.getPageSize(), request.getPageToken()));
        CallRights caller = CallRights.current();
        return open(request.getQueue())
                .thenCompose(queue ->
                        QueueCallFailures.unlessRefused(() -> {
                            QueueChanges.require(
                                    caller.refusalOf(
                                            Permission.onTopic(
                                                    Operation.READ, queue.settings().getTopic())));
                            if (request.hasKey()) {
                                return withKey(queue, request, start);
                            }
                            return request.getTasksCount() == 0
                                    ? new TaskListPager(queue, request).from(start)
                                    : describe(queue, request.getTasksList(), "");
                        }));
    }

    private static CompletableFuture<ListTasksResponse> withKey(
            RemoteQueue queue, ListTasksRequest request, TaskListPager.Place start) {
        return new TaskKeySearch(
                        queue, request.getKey(), ListPage.of(request.getPageSize(), "").size())
                .from(start.from())
                .thenCompose(matches ->
                        QueueCallFailures.unlessRefused(() ->
                                describe(
                                        queue,
                                        matches.names(),
                                        matches.next()
                                                .map(next -> TaskListPager.Place.token(next))
                                                .orElse(""))));
    }

    private static CompletableFuture<ListTasksResponse> describe(
            RemoteQueue queue, List<TaskName> names, String nextPageToken) throws RefusedException {
        return new TaskSearch(queue, true)
                .find(names)
                .thenApply(found ->
                        ListTasksResponse.newBuilder()
                                .addAllTasks(
                                        found.stream().map(TaskSearch.Found::description).toList())
                                .setNextPageToken(nextPageToken)
                                .build());
    }

    CompletableFuture<ChangeTasksResponse> change(ChangeTasksRequest request)
            throws RefusedException {
        QueueRequestChecks.check(request);
        // A task whose record is then aborted would count as lost.
        boolean seesUncommitted = request.getAction() != TaskAction.TASK_ACTION_RETRY;
        return open(request.getQueue())
                .thenCompose(queue ->
                        QueueCallFailures.unlessRefused(() ->
                                        new TaskSearch(queue, seesUncommitted)
                                                .find(request.getTasksList()))
                                .thenCompose(found ->
                                        queue.take(
                                                        steps(found, request.getAction()),
                                                        request.getValidateOnly())
                                                .thenApply(states -> results(found, states))));
    }

    /**
     * Returns a step for each job that exists, and then those that end the further copies of dead
     * letters.
     */
    private static List<JobStep> steps(List<TaskSearch.Found> jobs, TaskAction action) {
        List<JobStep> steps = new ArrayList<>();
        jobs.forEach(job ->
                job.step()
                        .ifPresent(step -> steps.add(step.toBuilder().setAction(action).build())));
        for (TaskSearch.Found job : jobs) {
            boolean isDead = job.description().getState() == TaskState.TASK_STATE_DEAD;
            if (action != TaskAction.TASK_ACTION_RETRY
                    && isDead != (action == TaskAction.TASK_ACTION_CANCEL)) {
                steps.addAll(job.copies());
            }
        }
        return steps;
    }

    static ChangeTasksResponse results(List<TaskSearch.Found> jobs, List<JobState> states) {
        ChangeTasksResponse.Builder response = ChangeTasksResponse.newBuilder();
        Iterator<JobState> taken = states.iterator();
        for (TaskSearch.Found job : jobs) {
            TaskChange.Builder result =
                    response.addResultsBuilder().setName(job.description().getName());
            if (job.step().isPresent()) {
                JobState state = taken.next();
                TaskState previous = TaskStatusAnswers.shown(state);
                // If it has ended since the search, nobody has checked that its record was
                // committed.
                boolean isUnchecked =
                        previous == TaskState.TASK_STATE_DONE
                                && previous != job.description().getState();
                if (previous == TaskState.TASK_STATE_UNREAD && job.description().hasDueTimeMs()) {
                    previous = TaskState.TASK_STATE_DELAYED; // which only its record tells
                }
                result.setPreviousState(isUnchecked ? TaskState.TASK_STATE_UNKNOWN : previous)
                        .setChanged(state.getRefusal().isEmpty())
                        .setCause(state.getRefusal());
            } else {
                result.setPreviousState(job.description().getState())
                        .setCause(
                                switch (job.description().getState()) {
                                    case TASK_STATE_ABSENT ->
                                            job.description().getName().hasKey()
                                                    ? "no job with this key has this name, as after a restore: search by the key"
                                                    : "the topic has no such record, or has not committed it yet";
                                    case TASK_STATE_UNKNOWN_OR_DEAD ->
                                            "it has ended, and there are too many dead letters to search: list them, and give the name of its letter";
                                    default -> "it has ended, and its record is gone";
                                });
            }
        }
        return response.build();
    }

    private CompletableFuture<RemoteQueue> open(String queue) {
        Context call = Context.current();
        return router.askPatiently(
                        QueueRequest.newBuilder().setQueue(queue).setSettings(true).build())
                .thenCombine(
                        environment.cluster().catchUp(CATCH_UP),
                        (answer, image) ->
                                new RemoteQueue(
                                        queue,
                                        answer.getSettings(),
                                        image,
                                        router,
                                        environment,
                                        call::isCancelled));
    }
}
