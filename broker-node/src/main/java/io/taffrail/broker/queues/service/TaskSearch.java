// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.internal.v1.JobPlace;
import io.taffrail.api.internal.v1.JobState;
import io.taffrail.api.internal.v1.JobStep;
import io.taffrail.api.v1.ConsumedRecord;
import io.taffrail.api.v1.TaskAction;
import io.taffrail.api.v1.TaskDescription;
import io.taffrail.api.v1.TaskName;
import io.taffrail.api.v1.TaskState;
import io.taffrail.model.RefusedException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * Finds the tasks that one call of an operator names, and their states. A task that has ended in
 * the queue's topic may live on as a dead letter, so the dead-letter topic is searched too (Q22).
 * Its steps run one after the other.
 */
final class TaskSearch {
    private static final int SHOWN_KEY_BYTES = 200;

    /**
     * Job that was asked for.
     *
     * @param step place to which an action applies, if there is one
     * @param copies steps that end the further dead letters of the job
     */
    record Found(TaskDescription description, Optional<JobStep> step, List<JobStep> copies) {}

    /** What is kept of a job's record or dead letter. */
    private record Seen(JobStep step, Optional<Long> timeMs, long appendTimeMs, String key) {}

    /** Job at the place that its name gives. */
    private record Named(TaskName name, Seen record, JobState state) {}

    private final RemoteQueue queue;
    private final boolean seesUncommitted;

    private final DeadLetterSearch letters;
    private final DeadLetterSearch finishedLetters;

    /** Jobs whose last letters the coordinator has known. */
    private final Set<TaskName> linked = new HashSet<>();

    /**
     * @param seesUncommitted whether records exist that an open transaction holds back
     */
    TaskSearch(RemoteQueue queue, boolean seesUncommitted) {
        this.queue = queue;
        this.seesUncommitted = seesUncommitted;
        this.letters = new DeadLetterSearch(queue, false);
        this.finishedLetters = new DeadLetterSearch(queue, true);
    }

    CompletableFuture<List<Found>> find(List<TaskName> names) throws RefusedException {
        String topic = queue.settings().getTopic();
        for (TaskName name : names) {
            if (!name.getTopic().equals(topic)
                    && !name.getTopic().equals(queue.settings().getDeadTopic())) {
                throw RefusedException.invalidArgument(
                        "tasks.topic",
                        "the jobs of queue %s are in topic %s, not in %s"
                                .formatted(queue.name(), topic, name.getTopic()));
            }
        }
        List<JobPlace> places =
                names.stream().flatMap(name -> queue.placeOf(name).stream()).toList();
        return RemoteQueue.inTurn(places, this::look)
                .thenCompose(seen ->
                        queue.take(stepsOf(seen), true)
                                .thenCompose(states -> find(names, seen, states)));
    }

    /** Reads a record for its epoch, because another one may have had its offset before. */
    private CompletableFuture<Seen> look(JobPlace place) {
        return queue.recordAt(place, seesUncommitted)
                .thenApply(record ->
                        new Seen(
                                record.map(found -> RemoteQueue.stepAt(place, found))
                                        .orElse(JobStep.newBuilder().setPlace(place).build()),
                                record.map(ConsumedRecord::getTimestampMs),
                                record.map(ConsumedRecord::getAppendTimeMs).orElse(0L),
                                record.map(TaskSearch::keyText).orElse("")));
    }

    private static String keyText(ConsumedRecord record) {
        return record.getKey()
                .substring(0, Math.min(SHOWN_KEY_BYTES, record.getKey().size()))
                .toStringUtf8();
    }

    private static List<JobStep> stepsOf(List<Seen> records) {
        return records.stream().map(Seen::step).toList();
    }

    private CompletableFuture<List<Found>> find(
            List<TaskName> names, List<Seen> seen, List<JobState> states) {
        Map<TaskName, Named> jobs = new HashMap<>();
        for (int i = 0; i < states.size(); i++) {
            TaskName name = queue.nameOf(states.get(i).getPlace());
            jobs.put(name, new Named(name, seen.get(i), states.get(i)));
        }
        List<Named> ended =
                jobs.values().stream()
                        .filter(job -> hasEnded(job.state) && !queue.isLetter(job.state.getPlace()))
                        .toList();
        for (Named job : ended) {
            if (has(job.state, TaskState.TASK_STATE_FINISHED)) {
                letters.add(job.name, job.record.appendTimeMs);
            }
        }
        return letters.run()
                .thenCompose(done -> RemoteQueue.inTurn(ended, this::followLink))
                .thenCompose(done -> searchFinishedLetters(ended))
                .thenCompose(done -> RemoteQueue.inTurn(names, name -> find(name, jobs)));
    }

    private CompletableFuture<Boolean> followLink(Named job) {
        Optional<JobPlace> letter =
                queue.placeOf(
                        TaskName.newBuilder()
                                .setTopic(queue.settings().getDeadTopic())
                                .setOffset(job.state.getLetterOffset())
                                .build());
        return job.state.hasLetterOffset() && letter.isPresent()
                ? letters.lookAt(letter.get(), job.name)
                        .thenApply(isOwn -> isOwn && linked.add(job.name))
                : completedFuture(false);
    }

    /** Takes a job for absent if its name has a key, and its record or letter has another. */
    private CompletableFuture<Found> find(TaskName name, Map<TaskName, Named> jobs) {
        Named job = jobs.get(name.toBuilder().clearKey().build());
        if (job == null || hasOtherKey(job.record.step, name)) {
            return nowhere(name, TaskState.TASK_STATE_ABSENT);
        }
        return find(job)
                .thenCompose(found -> {
                    if (found.step.filter(step -> hasOtherKey(step, name)).isPresent()) {
                        return nowhere(name, TaskState.TASK_STATE_ABSENT);
                    }
                    // Without a record, nothing proves that it is the job with this key.
                    if (name.hasKey()
                            && found.step.filter(step -> !step.hasLeaderEpoch()).isPresent()) {
                        return nowhere(
                                name,
                                TaskStatusAnswers.UNFINISHED.contains(found.description.getState())
                                        ? TaskState.TASK_STATE_ABSENT
                                        : TaskState.TASK_STATE_UNKNOWN);
                    }
                    return completedFuture(withKey(found, job));
                });
    }

    private static boolean hasOtherKey(JobStep record, TaskName name) {
        return name.hasKey()
                && record.hasLeaderEpoch()
                && record.getKeyHash() != TaskReader.hash(name.getKey());
    }

    private static Found withKey(Found found, Named job) {
        return job.record.key.isEmpty()
                ? found
                : new Found(
                        found.description.toBuilder().setKeyText(job.record.key).build(),
                        found.step,
                        found.copies);
    }

    /** Looks further for the jobs of which only a letter can tell how they have ended. */
    private CompletableFuture<?> searchFinishedLetters(List<Named> ended) {
        for (Named job : ended) {
            if (has(job.state, TaskState.TASK_STATE_FINISHED)
                    && !letters.isCutShort()
                    && job.record.timeMs.isPresent()
                    && letters.copiesOf(job.name, job.record.timeMs).isEmpty()) {
                finishedLetters.add(job.name, job.record.appendTimeMs);
            }
        }
        return finishedLetters.run();
    }

    private static boolean has(JobState job, TaskState state) {
        return job.getDescription().getState() == state;
    }

    private static boolean hasEnded(JobState job) {
        return !TaskStatusAnswers.UNFINISHED.contains(job.getDescription().getState());
    }

    private static CompletableFuture<Found> nowhere(TaskName name, TaskState state) {
        return completedFuture(
                new Found(
                        TaskDescription.newBuilder().setName(name).setState(state).build(),
                        Optional.empty(),
                        List.of()));
    }

    private CompletableFuture<Found> find(Named job) {
        JobPlace place = job.state.getPlace();
        if (queue.isLetter(place)
                && has(job.state, TaskState.TASK_STATE_FINISHED)
                && job.state.hasLetterOffset()) { // it was redriven, and has failed again
            return look(place.toBuilder().setOffset(job.state.getLetterOffset()).build())
                    .thenCompose(next ->
                            queue.take(List.of(next.step), true)
                                    .thenCompose(states ->
                                            describe(
                                                    job.name,
                                                    next.step,
                                                    states.get(0),
                                                    List.of())));
        }
        List<JobStep> copies = new ArrayList<>(letters.copiesOf(job.name, job.record.timeMs));
        copies.addAll(finishedLetters.copiesOf(job.name, job.record.timeMs));
        return queue.take(copies, true).thenCompose(states -> choose(job, copies, states));
    }

    /** Describes a job by an unfinished letter, else by its own ending, else by its last letter. */
    private CompletableFuture<Found> choose(
            Named job, List<JobStep> copies, List<JobState> states) {
        List<Integer> unfinished =
                IntStream.range(0, states.size())
                        .filter(i -> !hasEnded(states.get(i)))
                        .boxed()
                        .toList();
        if (!unfinished.isEmpty()) {
            int present =
                    unfinished.stream()
                            .filter(i -> !has(states.get(i), TaskState.TASK_STATE_DEAD))
                            .findFirst()
                            .orElse(unfinished.get(unfinished.size() - 1));
            return describe(
                    job.name,
                    copies.get(present),
                    states.get(present),
                    unfinished.stream()
                            .filter(i -> i != present)
                            .map(i -> ending(copies.get(i), states.get(i)))
                            .toList());
        }
        if (has(job.state, TaskState.TASK_STATE_FINISHED)
                && !queue.isLetter(job.state.getPlace())) {
            int last = copies.size() - 1;
            boolean isLinked = last >= 0 && linked.contains(job.name);
            // The letter may have failed again since.
            if (letters.isCutShort()
                    && (!isLinked || has(states.get(last), TaskState.TASK_STATE_FINISHED))) {
                return nowhere(job.name, TaskState.TASK_STATE_UNKNOWN_OR_DEAD);
            }
            // Without its record or a link, a letter may be that of a former topic's job.
            if (isLinked || (last >= 0 && job.record.timeMs.isPresent())) {
                return describe(job.name, copies.get(last), states.get(last), List.of());
            }
        }
        return describe(job.name, job.record.step, job.state, List.of());
    }

    private static JobStep ending(JobStep copy, JobState state) {
        return copy.toBuilder()
                .setAction(
                        has(state, TaskState.TASK_STATE_DEAD)
                                ? TaskAction.TASK_ACTION_DISCARD
                                : TaskAction.TASK_ACTION_CANCEL)
                .build();
    }

    /**
     * Reads the record again unless the coordinator knows all about it. A call so holds only one.
     */
    private CompletableFuture<Found> describe(
            TaskName name, JobStep step, JobState state, List<JobStep> copies) {
        boolean isUnread =
                has(state, TaskState.TASK_STATE_UNREAD) || has(state, TaskState.TASK_STATE_DEAD);
        if (isUnread && !step.hasLeaderEpoch()) {
            return nowhere(name, TaskState.TASK_STATE_ABSENT);
        }
        if (has(state, TaskState.TASK_STATE_SKIPPED) && !step.hasLeaderEpoch()) {
            return nowhere(name, TaskState.TASK_STATE_EXPIRED);
        }
        boolean isDone = has(state, TaskState.TASK_STATE_DONE);
        CompletableFuture<Optional<ConsumedRecord>> read =
                isUnread || isDone || queue.isLetter(step.getPlace())
                        ? queue.recordAt(step.getPlace(), seesUncommitted && !isDone)
                        : completedFuture(Optional.empty());
        return read.thenCompose(record ->
                isDone && record.isEmpty() // aborted, or deleted a moment ago
                        ? nowhere(name, TaskState.TASK_STATE_UNKNOWN)
                        : completedFuture(
                                new Found(
                                        queue.describe(state, record).toBuilder()
                                                .setName(name)
                                                .setKeyText(
                                                        record.map(TaskSearch::keyText).orElse(""))
                                                .build(),
                                        Optional.of(step),
                                        copies)));
    }
}
