// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.task;

import io.taffrail.broker.task.Delivery.Dealt;
import io.taffrail.broker.task.Worker.Seat;
import java.util.ArrayList;
import java.util.List;

/** Decisions on which worker gets which task (Q2, Q4, Q6). */
final class Dealing {
    private final TaskTable table;
    private final Workers workers;
    private final Feeding feeding;
    private final Grants grants;
    private final QueueMemory.Account records;

    Dealing(
            TaskTable table,
            Workers workers,
            Feeding feeding,
            Grants grants,
            QueueMemory.Account records) {
        this.table = table;
        this.workers = workers;
        this.feeding = feeding;
        this.grants = grants;
        this.records = records;
    }

    /** Answers the polls for which there is news, or which have waited long enough. */
    List<Delivery> deal(long nowMs) {
        List<Delivery> deliveries = new ArrayList<>();
        for (Seat seat : List.copyOf(workers.polling())) {
            Worker worker = seat.worker;
            Poll poll = seat.poll;
            workers.forgetLostAfter(worker, poll.received());
            List<Dealt> tasks =
                    worker.held.higherKey(poll.received()) == null
                            ? newTasks(worker, poll, nowMs)
                            : missedTasks(worker, poll);
            boolean idle = worker.load() == 0;
            if (!tasks.isEmpty()
                    || !seat.unannounced.isEmpty()
                    || (poll.ends() ? idle : worker.stopped)
                    || nowMs >= seat.answerMs) {
                deliveries.add(
                        new Delivery(
                                poll, tasks, List.copyOf(seat.unannounced), worker.stopped, idle));
                seat.unannounced.clear();
                workers.endPoll(seat);
            }
        }
        return deliveries;
    }

    private List<Dealt> newTasks(Worker worker, Poll poll, long nowMs) {
        List<Dealt> tasks = new ArrayList<>();
        long bytes = 0;
        while (!worker.stopped && !poll.ends() && worker.load() < poll.maxTasks()) {
            Task task = table.nextFor(worker);
            if (task == null) {
                if (!feeding.openNext()) {
                    break;
                }
            } else if (task.record.bytes() > poll.maxBytes()) {
                table.refuse(
                        task,
                        grants.next(),
                        "the record has %d bytes, but the worker accepts only %d"
                                .formatted(task.record.bytes(), poll.maxBytes()));
            } else if (bytes + task.record.bytes() > poll.maxBytes()) {
                break;
            } else {
                TaskRecord record = task.record;
                table.hold(task, worker, grants.next(), nowMs);
                tasks.add(new Dealt(task.id(), record, task.attempts));
                bytes += record.bytes();
            }
        }
        return tasks;
    }

    /**
     * Returns the held tasks that a stream has not received, unchanged and without a gap. Asks for
     * the records that are not in memory.
     */
    private List<Dealt> missedTasks(Worker worker, Poll poll) {
        if (poll.maxTasks() == 0) {
            return List.of();
        }
        List<Dealt> tasks = new ArrayList<>();
        long bytes = 0;
        boolean sends = true;
        for (Task task : worker.held.tailMap(poll.received(), false).values()) {
            boolean isNext = sends;
            sends =
                    sends
                            && task.record != null
                            && (tasks.isEmpty() || bytes + task.record.bytes() <= poll.maxBytes());
            if (sends) {
                tasks.add(new Dealt(task.id(), task.record, task.attempts));
                bytes += task.record.bytes();
            }
            table.resend(task, !sends && (isNext || task.record != null || records.hasRoomFor(1)));
        }
        return tasks;
    }
}
