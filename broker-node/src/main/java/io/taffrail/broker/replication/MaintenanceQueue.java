// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToLongFunction;

/**
 * Queues the items that one kind of maintenance has to visit, because they have changed or their
 * time has come. Unlike in a scan of all items, the others cost nothing. Thread-safe; its lock is
 * not held during a visit.
 */
final class MaintenanceQueue<T> {
    /** Result of a visit: the next pass visits the item again. */
    static final long AGAIN = Long.MIN_VALUE;

    /** Result of a visit: the item waits for {@link Member#wake}. */
    static final long WHEN_WOKEN = Long.MAX_VALUE;

    private final Set<Member> due = new LinkedHashSet<>();
    private final NavigableSet<Member> timed =
            new TreeSet<>(
                    Comparator.<Member>comparingLong(member -> member.dueMs)
                            .thenComparingLong(member -> member.number));
    private long joined;
    private long lastMs = Long.MIN_VALUE;

    /** Item that the queue knows. */
    final class Member {
        private final T item;
        private final long number;
        private volatile boolean isDue;
        private long dueMs;
        private boolean hasLeft;

        private Member(T item, long number) {
            this.item = item;
            this.number = number;
        }

        /** Lets the next pass visit the item. Takes no lock if that is the case already. */
        void wake() {
            if (!isDue) {
                schedule(this, AGAIN);
            }
        }

        void leave() {
            synchronized (MaintenanceQueue.this) {
                hasLeft = true;
                due.remove(this);
                timed.remove(this);
            }
        }
    }

    /** Adds an item, which is not due yet. */
    synchronized Member join(T item) {
        return new Member(item, joined++);
    }

    private synchronized void schedule(Member member, long dueMs) {
        if (member.hasLeft || member.isDue || dueMs == WHEN_WOKEN) {
            return;
        }
        timed.remove(member);
        member.dueMs = dueMs;
        member.isDue = dueMs == AGAIN;
        (member.isDue ? due : timed).add(member);
    }

    /** Wakes the items whose time has come, or all that have one if the clock went back. */
    synchronized void advanceTo(long nowMs) {
        while (!timed.isEmpty() && (timed.first().dueMs <= nowMs || nowMs < lastMs)) {
            timed.first().wake();
        }
        lastMs = nowMs;
    }

    /**
     * Visits the items that are due. If a visit hangs, another pass takes the remaining items.
     *
     * @param visit returns the time of the next visit, {@link #AGAIN} or {@link #WHEN_WOKEN}
     */
    void pass(ToLongFunction<T> visit) {
        for (int left = dueCount(); left > 0; left--) {
            take().ifPresent(member -> visit(member, visit));
        }
    }

    private void visit(Member member, ToLongFunction<T> visit) {
        long nextMs = AGAIN;
        try {
            nextMs = visit.applyAsLong(member.item);
        } finally {
            schedule(member, nextMs);
        }
    }

    synchronized int dueCount() {
        return due.size();
    }

    private synchronized Optional<Member> take() {
        if (due.isEmpty()) {
            return Optional.empty();
        }
        Member first = due.iterator().next();
        due.remove(first);
        first.isDue = false; // before the visit, so that no change during it is missed
        return Optional.of(first);
    }
}
