// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.broker.coordinator.GroupMemory.Lease;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;
import java.util.function.Consumer;

/**
 * Keeps a coordinator's messages and answers until the high watermark has passed the records that
 * they depend on (G6). Sent earlier, they could report something that a failover undoes. They leave
 * in the order in which they were added. For one thread.
 */
final class CoordinatorOutbox {
    /** Time after which an answer fails. Messages to members are never late. */
    private static final long MAX_WAIT_MS = 10_000;

    private final Queue<Item> waiting = new ArrayDeque<>();

    private record Item(
            long endOffset, long sinceMs, Runnable send, Consumer<LogFailure> otherwise) {}

    /**
     * Adds an answer.
     *
     * @param endOffset offset that the high watermark must reach first
     * @param otherwise called instead of {@code send} if that takes too long or never happens
     */
    void add(long endOffset, long nowMs, Runnable send, Consumer<LogFailure> otherwise) {
        waiting.add(new Item(endOffset, nowMs, send, otherwise));
    }

    /** Adds a message to a member. */
    void add(long endOffset, Runnable send) {
        waiting.add(new Item(endOffset, Long.MAX_VALUE, send, why -> {}));
    }

    /** Ends a lease once everything before it has left. */
    void add(long endOffset, Lease lease) {
        waiting.add(new Item(endOffset, Long.MAX_VALUE, lease::end, why -> lease.end()));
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
            if (item.sinceMs != Long.MAX_VALUE && nowMs - item.sinceMs > MAX_WAIT_MS) {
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
