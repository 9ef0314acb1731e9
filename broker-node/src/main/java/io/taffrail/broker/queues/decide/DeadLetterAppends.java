// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.queues.decide.StoredTask.State;
import io.taffrail.model.LogFailure;
import java.util.List;
import java.util.Optional;

/**
 * Tracks the dead letters of a queue while they are appended to its dead-letter topic (Q10). A task
 * ends only when its dead letter is committed, and a refused append is tried again later.
 */
final class DeadLetterAppends {
    /** Size of the dead letters that are appended at a time. */
    private static final long BURIED_BYTES = 1 << 20;

    private static final long BURY_AGAIN_MS = 1_000;

    private final TaskTable table;
    private int burials; // in flight
    private Optional<BurialFailure> burialFailure = Optional.empty();

    /** Last refusal of a dead letter. It counts for as long as its task is open. */
    private record BurialFailure(OpenTask task, LogFailure why) {
        boolean lasts() {
            return task.lane.open.get(task.offset) == task;
        }
    }

    DeadLetterAppends(TaskTable table) {
        this.table = table;
    }

    /**
     * Returns the next dead letters, once all earlier ones have had their {@link #onBuried} or
     * {@link #onUnburied}.
     */
    List<PendingDeadLetter> takeDeadLetters() {
        List<PendingDeadLetter> letters =
                burials == 0 ? table.takeDeadLetters(BURIED_BYTES) : List.of();
        burials += letters.size();
        return letters;
    }

    /** Finishes a task whose dead letter is committed at an offset (Q10). */
    void onBuried(TaskId id, long letterOffset) {
        endBurial(id)
                .ifPresent(task -> {
                    table.links().put(id.partition(), id.offset(), letterOffset);
                    table.onBuried(task);
                });
    }

    /** Tries again later to store the dead letter of a task. */
    void onUnburied(TaskId id, LogFailure why) {
        endBurial(id).ifPresent(task -> buryAgain(task, why));
    }

    private Optional<OpenTask> endBurial(TaskId id) {
        burials--;
        return Optional.ofNullable(table.lanes().get(id.partition()))
                .map(lane -> lane.open.get(id.offset()))
                .filter(task -> task.state == State.DYING && task.inTransit);
    }

    private void buryAgain(OpenTask task, LogFailure why) {
        burialFailure = Optional.of(new BurialFailure(task, why));
        table.buryAgain(task, BURY_AGAIN_MS);
    }

    /** Returns why a dead letter that still waits was last refused. */
    Optional<LogFailure> failure() {
        return burialFailure.filter(BurialFailure::lasts).map(BurialFailure::why);
    }
}
