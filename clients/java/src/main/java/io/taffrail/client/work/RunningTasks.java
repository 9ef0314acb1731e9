// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.work;

import io.taffrail.api.v1.Task;
import io.taffrail.api.v1.WorkResponse;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Tracks the tasks whose handlers are running in a queue worker, and interrupts a handler whose
 * task is lost. The worker's monitor guards it.
 */
final class RunningTasks {

    /** Task whose handler has begun. */
    static final class RunningTask {
        final Task task;
        final String name;
        private final Thread thread = Thread.currentThread();
        boolean isLost; // constant once the place is free
        boolean isAbandoned; // lost without the word of the queue, which may still hold it
        private boolean isInterrupted; // for its loss

        private RunningTask(Task task) {
            this.task = task;
            this.name = nameOf(task);
        }
    }

    private final Set<RunningTask> running = new HashSet<>();

    /** Gives a task to the calling thread. */
    RunningTask begin(Task task) {
        RunningTask place = new RunningTask(task);
        running.add(place);
        return place;
    }

    List<String> ids() {
        return running.stream().map(place -> place.task.getId()).toList();
    }

    List<String> lostIds() {
        return running.stream()
                .filter(place -> place.isLost)
                .map(place -> place.task.getId())
                .toList();
    }

    List<String> lostNames() {
        return running.stream().filter(place -> place.isLost).map(place -> place.name).toList();
    }

    /** Frees a place, and returns whether its loss has interrupted its thread. */
    boolean end(RunningTask place) {
        running.remove(place);
        return place.isInterrupted;
    }

    /**
     * Interrupts and returns the newly lost tasks: those that are named, or whose record comes
     * again.
     */
    List<RunningTask> lose(WorkResponse response) {
        Set<String> again =
                response.getTasksList().stream()
                        .map(RunningTasks::nameOf)
                        .collect(Collectors.toSet());
        return loseIf(place ->
                response.getLostList().contains(place.task.getId()) || again.contains(place.name));
    }

    /** Interrupts and returns all tasks that are not lost yet. */
    List<RunningTask> abandon() {
        List<RunningTask> found = loseIf(place -> true);
        found.forEach(place -> place.isAbandoned = true);
        return found;
    }

    private List<RunningTask> loseIf(Predicate<RunningTask> which) {
        List<RunningTask> found = new ArrayList<>();
        for (RunningTask place : running) {
            if (!place.isLost && which.test(place)) {
                place.isLost = true;
                // A pending interrupt is the application's request to stop.
                place.isInterrupted = !place.thread.isInterrupted();
                place.thread.interrupt();
                found.add(place);
            }
        }
        return found;
    }

    private static String nameOf(Task task) {
        return task.getTopic() + "-" + task.getPartition() + "@" + task.getRecord().getOffset();
    }
}
