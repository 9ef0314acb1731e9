// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import io.taffrail.broker.queues.decide.WorkerSession.StreamLease;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reserves the next record of an idle partition for a worker, and cancels the reservations that can
 * no longer be used (Q17). A delivery must normally be committed before it is sent. A reservation
 * takes that commit out of the time for which the task waits:
 *
 * <pre>
 *   write 1:  offset 7 is held by A with grant 20. Offset 8 is reserved for B with grant 21
 *   record 8 arrives, and is sent to B at once
 *   write 2:  offset 8 is held by B with grant 21. Offset 9 is reserved for A with grant 22
 * </pre>
 *
 * <p>If write 2 is lost, the next coordinator finds out whether B has the task ({@link
 * InheritedReservations}).
 */
final class TaskReservations {
    /**
     * Time for which a reservation may be used. A deposed coordinator can still use it, so it ends
     * well before the lease that the next one gives to its worker.
     */
    static final long VALID_MS = WorkerRegistry.SEARCH_MS / 2;

    /** The order of Q14, as far as it is known before the next polls. */
    private static final Comparator<WorkerSession> NEXT_IN_TURN =
            Comparator.comparingInt(WorkerSession::load).thenComparing(worker -> worker.soleGrant);

    private final TaskTable table;
    private final WorkerRegistry workers;
    private final TaskIntake feeding;
    private final TaskGrantSequence grants;

    /** Lanes that have had a task lately, with the time until which they expect another. */
    private final Map<QueuePartitionState, Long> busy = new LinkedHashMap<>();

    /** Lanes with a reservation, and its end by the coordinator's own time. */
    private final Map<QueuePartitionState, Long> reserved = new LinkedHashMap<>();

    TaskReservations(
            TaskTable table, WorkerRegistry workers, TaskIntake feeding, TaskGrantSequence grants) {
        this.table = table;
        this.workers = workers;
        this.feeding = feeding;
        this.grants = grants;
    }

    /** Called when a task of this lane is dealt. */
    void onTask(QueuePartitionState lane, long nowMs) {
        // An attempt counts if its worker dies with the coordinator, even if it was never sent.
        boolean mayRetry = table.settings().allowsMoreThan(1);
        if (grants.areCommitsReported()
                && mayRetry
                && !table.settings().ordered()
                && !lane.isOfDeadTopic()) {
            busy.put(lane, nowMs + VALID_MS);
        }
    }

    /** Returns the lanes whose reservation is committed and valid, and whose record has come. */
    List<QueuePartitionState> fulfilled(long nowMs) {
        return reserved.keySet().stream()
                .filter(lane -> feeding.hasReservedRecord(lane) && isValid(lane, nowMs))
                .filter(lane -> grants.isCommitted(lane.reservation().orElseThrow().grant()))
                .toList();
    }

    private boolean isValid(QueuePartitionState lane, long nowMs) {
        return nowMs < reserved.get(lane) && lane.reservation().filter(this::isValid).isPresent();
    }

    private boolean isValid(TaskReservation reservation) {
        return table.wallMs() < reservation.untilMs()
                && table.controls().equals(QueueDeliveryControls.NONE)
                && workers.find(reservation.holder().workerId())
                        .filter(worker -> worker.soleGrant.equals(reservation.after()))
                        .filter(TaskReservations::mayGetATask)
                        .isPresent();
    }

    private static boolean mayGetATask(WorkerSession worker) {
        if (worker.stopped || worker.load() >= worker.places || worker.seats.size() != 1) {
            return false;
        }
        StreamLease seat = worker.seats.values().iterator().next();
        return !seat.hasLeft;
    }

    /**
     * Cancels the reservations that can no longer be used, and makes new ones. Called after each
     * deal, so that the write which gives a worker another task also ends its reservation.
     */
    void renew(long nowMs) {
        for (QueuePartitionState lane : List.copyOf(reserved.keySet())) {
            if (!isValid(lane, nowMs)) {
                reserved.remove(lane);
                table.reserve(lane, Optional.empty());
            }
        }
        busy.entrySet().removeIf(each -> nowMs >= each.getValue() || !table.has(each.getKey()));
        List<QueuePartitionState> lanes =
                busy.keySet().stream().filter(this::awaitsARecord).toList();
        if (!lanes.isEmpty()) {
            reserve(lanes.iterator(), nowMs);
        }
    }

    private boolean awaitsARecord(QueuePartitionState lane) {
        return lane.reservation().isEmpty()
                && table.controls().equals(QueueDeliveryControls.NONE)
                && lane.cursor().position().leaderEpoch().isPresent()
                && lane.delayMs(table.settings()) == 0
                && table.hasPlace(lane)
                && feeding.first(lane) == null;
    }

    private void reserve(Iterator<QueuePartitionState> lanes, long nowMs) {
        Set<WorkerIdentity> taken = new HashSet<>();
        reserved.keySet().forEach(lane -> taken.add(lane.reservation().orElseThrow().holder()));
        Queue<WorkerSession> free =
                workers.all().stream()
                        .filter(worker ->
                                mayGetATask(worker) && !taken.contains(worker.holder.orElseThrow()))
                        .collect(Collectors.toCollection(() -> new PriorityQueue<>(NEXT_IN_TURN)));
        while (lanes.hasNext() && !free.isEmpty()) {
            QueuePartitionState lane = lanes.next();
            WorkerSession worker = free.remove();
            // A new worker keeps its turn, but gets its first task after a commit.
            if (!worker.soleGrant.equals(TaskGrant.NONE)) {
                reserved.put(lane, nowMs + VALID_MS);
                table.reserve(
                        lane,
                        Optional.of(
                                new TaskReservation(
                                        worker.holder.orElseThrow(),
                                        worker.soleGrant,
                                        grants.next(),
                                        worker.maxBytes,
                                        table.wallMs() + VALID_MS)));
            }
        }
    }
}
