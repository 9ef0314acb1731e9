// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import static io.taffrail.model.Invariants.check;

import io.taffrail.broker.coordinator.GroupMemory.Lease;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.function.Consumer;

/**
 * Keeps a coordinator's messages and answers until the records that they depend on are committed
 * (G6). Sent earlier, they could report something that a failover undoes: a member reads a
 * partition whose assignment is lost, and the next coordinator gives it to a second member. Belongs
 * to the coordinators' thread.
 *
 * <p>Each item notes where the log ended when it was added, and leaves when the high watermark gets
 * there. For example, the log ends at 40, and all of it is committed:
 *
 * <ol>
 *   <li>Client A commits position 500. The record gets offset 40, so A's answer waits for 41.
 *   <li>Client B commits 500 too, which writes nothing. Its answer still waits for 41, because the
 *       position is stored only if A's record survives.
 *   <li>Two partitions are assigned, in the records 41 and 42. The message waits for 43.
 *   <li>The high watermark rises to 41, and A and B get their answers.
 *   <li>The leadership ends. The message is dropped, and its member joins the next coordinator.
 * </ol>
 */
final class CoordinatorOutbox {
    /** Time after which an answer fails, although its records may still be committed later. */
    private static final long MAX_WAIT_MS = 10_000;

    /** The {@code sinceMs} of items that wait for as long as the leadership lasts. */
    private static final long NEVER_LATE = Long.MAX_VALUE;

    /**
     * The items that have not left yet, oldest first.
     *
     * <p>Invariant: their end offsets never decrease from the first to the last. So if the first
     * item must still wait, all must. Each item leaves once, by {@code send} or by {@code
     * otherwise}.
     */
    private final Deque<Item> waiting = new ArrayDeque<>();

    private record Item(
            long endOffset, long sinceMs, Runnable send, Consumer<LogFailure> otherwise) {}

    /**
     * Adds an answer.
     *
     * @param endOffset offset that the high watermark must reach first
     * @param otherwise called instead of {@code send} if that takes too long or never happens
     */
    void add(long endOffset, long nowMs, Runnable send, Consumer<LogFailure> otherwise) {
        enqueue(new Item(endOffset, nowMs, send, otherwise));
    }

    /** Adds a message that never expires, because the later ones to its member build on it. */
    void add(long endOffset, Runnable send) {
        enqueue(new Item(endOffset, NEVER_LATE, send, why -> {}));
    }

    /** Frees reserved memory once all earlier items have left, or the leadership has ended. */
    void add(long endOffset, Lease lease) {
        enqueue(new Item(endOffset, NEVER_LATE, lease::end, why -> lease.end()));
    }

    private void enqueue(Item item) {
        long before = waiting.isEmpty() ? item.endOffset : waiting.getLast().endOffset;
        check(
                before <= item.endOffset,
                "an item for offset %d follows one for %d",
                item.endOffset,
                before);
        waiting.add(item);
    }

    /** Sends what waits for offsets up to the high watermark. */
    void committed(long highWatermark) {
        while (!waiting.isEmpty() && waiting.peek().endOffset <= highWatermark) {
            waiting.remove().send.run();
        }
    }

    /** Fails the answers that have waited for too long. */
    void expire(long nowMs) {
        for (Iterator<Item> each = waiting.iterator(); each.hasNext(); ) {
            Item item = each.next();
            if (item.sinceMs != NEVER_LATE && nowMs - item.sinceMs > MAX_WAIT_MS) {
                each.remove();
                item.otherwise.accept(
                        LogFailure.of(
                                LogError.NOT_COMMITTED_IN_TIME,
                                "the group's coordinator has written this, but its followers have"
                                        + " not confirmed it in time"));
            }
        }
    }

    /** Fails everything, because the leadership ended. */
    void end(LogFailure why) {
        while (!waiting.isEmpty()) {
            waiting.remove().otherwise.accept(why);
        }
    }
}
