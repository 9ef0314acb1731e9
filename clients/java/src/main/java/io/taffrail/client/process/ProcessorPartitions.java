// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.process;

import io.taffrail.client.AssignmentListener;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.RetryLaterException;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.HealthLog;
import io.taffrail.client.group.ProcessorInput;
import io.taffrail.model.group.GrantedPosition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Tracks the partitions of a processor from their assignment to their release. It calls the
 * application's listener only when no handler of these partitions runs. Used only by the {@link
 * HandlerLoop}.
 */
final class ProcessorPartitions {
    private final ProcessorInput input;
    private final HandlerSchedule<?> schedule;
    private final AssignmentListener listener;
    private final StoredOffsetSource offsets;
    private final FailurePolicy policy;

    // Grants by stage. A partition can be starting while its earlier grant is revoked or lost.
    private final Map<PartitionRef, GrantedPosition> starting = new LinkedHashMap<>();
    private final Map<PartitionRef, GrantedPosition> active = new LinkedHashMap<>();
    private final Map<PartitionRef, GrantedPosition> revoked = new LinkedHashMap<>();
    private final Map<PartitionRef, GrantedPosition> lost = new LinkedHashMap<>();

    private long startAt;

    ProcessorPartitions(
            ProcessorInput input,
            HandlerSchedule<?> schedule,
            AssignmentListener listener,
            StoredOffsetSource offsets,
            FailurePolicy policy) {
        this.input = input;
        this.schedule = schedule;
        this.listener = listener;
        this.offsets = offsets;
        this.policy = policy;
    }

    Set<PartitionRef> active() {
        return active.keySet();
    }

    /** Applies the changes of the assignment. Called after each poll. */
    void follow() {
        List<GrantedPosition> neverStarted = new ArrayList<>();
        for (var change = input.nextChange(); change != null; change = input.nextChange()) {
            PartitionRef partition = change.partition();
            if (change.kind() == ProcessorInput.Kind.ASSIGNED) {
                starting.put(partition, change.grant().orElseThrow());
            } else if (starting.containsKey(partition)) {
                neverStarted.add(starting.remove(partition));
            } else {
                schedule.drop(partition);
                move(partition, active, revoked);
                if (change.kind() == ProcessorInput.Kind.LOST) {
                    move(partition, revoked, lost);
                }
            }
        }
        if (!neverStarted.isEmpty()) {
            input.release(neverStarted);
        }
    }

    private static void move(
            PartitionRef partition,
            Map<PartitionRef, GrantedPosition> from,
            Map<PartitionRef, GrantedPosition> to) {
        if (from.containsKey(partition)) {
            to.put(partition, from.remove(partition));
        }
    }

    /** Releases the partitions whose handlers have ended. Their progress must be reported first. */
    void releaseIdle() {
        release(lost, listener::onLost);
        release(revoked, listener::onRevoked);
    }

    private void release(
            Map<PartitionRef, GrantedPosition> stage, Consumer<Set<PartitionRef>> callback) {
        Map<PartitionRef, GrantedPosition> idle = new LinkedHashMap<>(stage);
        idle.keySet().removeIf(schedule::isRunning);
        if (!idle.isEmpty()) {
            stage.keySet().removeAll(idle.keySet());
            callback.accept(new LinkedHashSet<>(idle.keySet()));
            input.release(idle.values());
        }
    }

    /** Returns the time at which partitions can start, or {@link HandlerSchedule#NEVER}. */
    long due() {
        return starting.isEmpty() || startable().isEmpty() ? HandlerSchedule.NEVER : startAt;
    }

    private Set<PartitionRef> startable() {
        Set<PartitionRef> ready = new LinkedHashSet<>(starting.keySet());
        ready.removeAll(revoked.keySet());
        ready.removeAll(lost.keySet());
        return ready;
    }

    /** Starts the partitions that are due, or postpones them if the application asks for that. */
    void startDue(LongSupplier clock) throws Exception {
        if (clock.getAsLong() < due()) {
            return;
        }
        Set<PartitionRef> ready = startable();
        try {
            listener.onAssigned(new LinkedHashSet<>(ready));
            seek(ready, offsets.find(Collections.unmodifiableSet(ready)));
            ready.forEach(partition -> move(partition, starting, active));
        } catch (Exception e) {
            startAt = clock.getAsLong() + policy.postponement(e).orElseThrow(() -> e).toNanos();
        }
    }

    private void seek(Set<PartitionRef> ready, Map<PartitionRef, Long> starts) {
        if (starts == null || !ready.containsAll(starts.keySet())) {
            throw new IllegalArgumentException(
                    "expected offsets for some of " + ready + ", but found " + starts);
        }
        try {
            starts.forEach(this::start);
        } catch (TaffrailException e) {
            throw e.retriable() ? new RetryLaterException() : e;
        }
    }

    private void start(PartitionRef partition, Long offset) {
        input.startAt(partition, offset);
        long committed = starting.get(partition).position().offset();
        if (offset > committed) {
            HealthLog.LOG.warn(
                    "{} starts at offset {}, above the group's {}. That is normal after a crash,"
                            + " but skips records if the topic was created again",
                    partition,
                    offset,
                    committed);
        }
    }

    /** Reports the end of all partitions. Leaving the group releases them. */
    void end() {
        input.findLosses();
        follow();
        revoked.putAll(active);
        if (!lost.isEmpty()) {
            listener.onLost(lost.keySet());
        }
        if (!revoked.isEmpty()) {
            listener.onRevoked(revoked.keySet());
        }
    }
}
