// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds out what happened to the records that a queue's former coordinator had reserved for workers
 * (Q17). That coordinator could deliver a reserved record without another write, so the stored
 * state does not show whether it did.
 *
 * <p>A reservation becomes a task that the worker holds when its record is read, or when the worker
 * shows that it has received the grant. It ends without a task when the worker shows that it has
 * not.
 */
final class InheritedReservations {
    private final TaskTable table;
    private final WorkerRegistry workers;
    private final TaskIntake feeding;
    private final Set<QueuePartitionState> lanes = new LinkedHashSet<>();

    /** Time from which any stream of a worker speaks for it. */
    private final long patientUntilMs;

    InheritedReservations(TaskTable table, WorkerRegistry workers, TaskIntake feeding, long nowMs) {
        this.table = table;
        this.workers = workers;
        this.feeding = feeding;
        this.patientUntilMs = nowMs + WorkerRegistry.SEARCH_MS;
    }

    /** Takes a lane from the log. */
    void restore(QueuePartitionState lane, long nowMs) {
        lane.reservation()
                .ifPresent(reservation -> {
                    lanes.add(lane);
                    workers.missing(reservation.holder(), nowMs);
                });
    }

    /** Forgets the lanes whose reservation has ended. Called before they may get a new one. */
    void prune() {
        lanes.removeIf(lane -> lane.reservation().isEmpty() || !table.has(lane));
    }

    private List<QueuePartitionState> lanesOf(WorkerIdentity caller) {
        prune();
        return lanes.stream()
                .filter(lane -> of(lane).holder().workerId() == caller.workerId())
                .filter(lane -> !of(lane).holder().isForeignTo(caller.principal()))
                .toList();
    }

    private static TaskReservation of(QueuePartitionState lane) {
        return lane.reservation().orElseThrow();
    }

    /**
     * Returns the grant from which a worker must get none yet, if there is one. A higher one would
     * hide whether it has this one (Q4).
     */
    Optional<TaskGrant> limitOf(WorkerSession worker) {
        return lanes.isEmpty()
                ? Optional.empty()
                : lanesOf(worker.holder.orElseThrow()).stream()
                        .map(lane -> of(lane).grant())
                        .min(Comparator.naturalOrder());
    }

    /**
     * Takes the last grant that a stream has received. One below {@code after} is an old stream.
     */
    void onPoll(WorkerPoll poll, long nowMs) {
        for (QueuePartitionState lane : lanesOf(poll.holder())) {
            if (!of(lane).after().isAfter(poll.received()) || nowMs >= patientUntilMs) {
                decide(lane, poll.received(), nowMs);
            }
        }
    }

    /** Takes the last grant that a worker will run. */
    void onStop(WorkerIdentity holder, TaskGrant received, long nowMs) {
        lanesOf(holder).forEach(lane -> decide(lane, received, nowMs));
    }

    /** Takes a task that a worker settles, perhaps before it has polled. */
    void onOutcome(TaskId id, Optional<String> principal, long nowMs) {
        QueuePartitionState lane = lanes.isEmpty() ? null : table.lanes().get(id.partition());
        if (isInherited(lane)
                && idOf(lane).equals(id)
                && !of(lane).holder().isForeignTo(principal)) {
            decide(lane, id.grant(), nowMs);
        }
    }

    /** Tells the worker that it has lost the task, if it has it (Q13). */
    void beforeReset(QueuePartitionState lane) {
        if (isInherited(lane)) {
            workers.find(of(lane).holder().workerId())
                    .ifPresent(worker -> workers.addLost(worker, idOf(lane)));
        }
    }

    private boolean isInherited(QueuePartitionState lane) {
        return lanes.contains(lane) && lane.reservation().isPresent();
    }

    private static TaskId idOf(QueuePartitionState lane) {
        return new TaskId(lane.partition, lane.offset(), of(lane).grant());
    }

    private void decide(QueuePartitionState lane, TaskGrant received, long nowMs) {
        TaskReservation reservation = of(lane);
        lanes.remove(lane);
        if (received.equals(reservation.grant())) {
            hold(table.openUnread(lane), reservation, nowMs);
            feeding.begin(lane);
        } else {
            table.reserve(lane, Optional.empty());
        }
    }

    /** Lets the workers hold the reserved records that have been read. Q4 sends them if need be. */
    void holdRead(long nowMs) {
        for (QueuePartitionState lane : List.copyOf(lanes)) {
            if (feeding.hasReservedRecord(lane)) {
                TaskReservation reservation = of(lane);
                boolean isGone = workers.find(reservation.holder().workerId()).isEmpty();
                OpenTask task = feeding.open(lane);
                hold(task, reservation, nowMs);
                if (isGone) {
                    table.orphan(task);
                }
            }
        }
    }

    private void hold(OpenTask task, TaskReservation reservation, long nowMs) {
        WorkerSession worker =
                workers.find(reservation.holder().workerId())
                        .orElseGet(() -> workers.missing(reservation.holder(), nowMs));
        table.hold(task, worker, reservation.grant(), nowMs);
    }
}
