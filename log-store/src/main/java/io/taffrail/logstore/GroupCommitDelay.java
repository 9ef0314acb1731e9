// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.function.IntSupplier;

/**
 * Delays a round of {@link GroupCommit} briefly, so that the callers that the last round served can
 * append again. Without the pause, the first caller to return gets a round of its own and all
 * others miss it, which takes two fsyncs instead of one. A single appender does not wait. Only the
 * thread that runs the round may use this class.
 *
 * <p>The pause lasts at most half as long as the last round, and at most a millisecond. It ends
 * early when as many callers wait as before. If they do not return in time, like producers behind a
 * slow network, the next rounds skip the pause: first 1 round, then 3, 7 and so on, up to 63.
 */
final class GroupCommitDelay {
    private static final long LONGEST_NANOS = Duration.ofMillis(1).toNanos();
    private static final int MOST_YIELDS = 2_000; // for tests, whose clock may not move
    private static final int MOST_LEFT_OUT = 63;

    private final Clock clock;
    private int expected;
    private long patienceNanos;
    private int leftOut;
    private int toLeaveOut;

    GroupCommitDelay(Clock clock) {
        this.clock = clock;
    }

    /**
     * Waits before a round until the expected callers are back, or until the time is up.
     *
     * @param waiting returns how many callers wait for a round
     */
    void gather(IntSupplier waiting) {
        if (waiting.getAsInt() >= expected) {
            return;
        }
        if (toLeaveOut > 0) {
            toLeaveOut--;
            return;
        }
        boolean complete = waitFor(waiting);
        leftOut = complete ? 0 : Math.min(2 * leftOut + 1, MOST_LEFT_OUT);
        toLeaveOut = leftOut;
    }

    /**
     * Waits by yielding, because a sleeping thread would take longer to wake up than the whole
     * pause.
     */
    @SuppressWarnings("ThreadPriorityCheck") // correct with any scheduling
    private boolean waitFor(IntSupplier waiting) {
        long beganNanos = clock.nanoTime();
        for (int yields = 0; waiting.getAsInt() < expected; yields++) {
            if (yields == MOST_YIELDS || clock.nanoTime() - beganNanos >= patienceNanos) {
                return false;
            }
            Thread.yield();
        }
        return true;
    }

    /**
     * Notes the result of a round, which determines the next pause.
     *
     * @param tookNanos duration of the round without the pause
     * @param appenders number of callers that the round served or that already wait for the next
     *     one
     */
    void noteRound(long tookNanos, int appenders) {
        expected = appenders;
        patienceNanos = Math.min(tookNanos / 2, LONGEST_NANOS);
    }
}
