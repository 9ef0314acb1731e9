// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.taffrail.api.internal.v1.ReplicateResponse;
import io.taffrail.broker.transport.stream.SlotSender;
import io.taffrail.broker.transport.stream.StreamResponse;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Set;

/**
 * Sends a follower the offsets, such as high watermarks, that it does not know yet; the code calls
 * them marks. The marks of many partitions are sent together, when there are no entries to send or
 * after a few runs of entries. An empty message of marks tells the follower that the leader is
 * alive. Used on the feed's thread.
 */
final class FeedOffsetUpdates implements SlotSender.Slot {
    private static final int MAX_MARKS = 1000;
    private static final int RUNS_BETWEEN_MARKS = 4;

    private final SlotSender pump;
    private final Set<FeedSlot> due = new LinkedHashSet<>();
    private int runsSinceMarks;
    private boolean messageDue;

    FeedOffsetUpdates(SlotSender pump) {
        this.pump = pump;
    }

    /** Sends the marks of the slot soon. */
    void enqueue(FeedSlot slot) {
        due.add(slot);
        pump.enqueue(this);
    }

    /** Sends a message soon, unless a run of entries is sent before. */
    void enqueueMessage() {
        messageDue = true;
        pump.enqueue(this);
    }

    /** Called when a run of entries was sent. */
    void runSent() {
        messageDue = false;
        runsSinceMarks++;
        if (runsSinceMarks == RUNS_BETWEEN_MARKS && !due.isEmpty()) {
            pump.sendFirst(this::message);
        }
    }

    void forget(FeedSlot slot) {
        due.remove(slot);
    }

    @Override
    public boolean step() {
        if (due.isEmpty() && !messageDue) {
            return false;
        }
        pump.send(message());
        return !due.isEmpty();
    }

    private StreamResponse message() {
        ReplicateResponse.Builder message = ReplicateResponse.newBuilder();
        Iterator<FeedSlot> next = due.iterator();
        while (next.hasNext() && message.getMarksCount() < MAX_MARKS) {
            message.addMarks(next.next().takeMarks());
            next.remove();
        }
        runsSinceMarks = 0;
        messageDue = false;
        return StreamResponse.of(message.build());
    }
}
