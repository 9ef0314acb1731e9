// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.taffrail.model.Clock;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Queues the calls of one principal that wait because it has exceeded its quota of bytes out. Each
 * time the excess is paid off, the first of them may send one response. Thread-safe.
 */
final class ThrottledSendQueue {
    /** Call that waits. */
    interface Sender {
        /** Runs a task on the call's thread after a delay, even if the call has ended by then. */
        void later(long nanos, Runnable task);

        /** Sends what the call has, and counts it, before it returns. */
        void onTurn();

        /** Called instead if the wait would be too long. */
        void onRefusal(LogFailure why);
    }

    private final PrincipalThrottle throttle;
    private final Clock clock;
    private final Map<Sender, Long> waitingSinceNanos = new LinkedHashMap<>();
    private boolean turnScheduled;

    ThrottledSendQueue(PrincipalThrottle throttle, Clock clock) {
        this.throttle = throttle;
        this.clock = clock;
    }

    /** Returns whether there is no debt. Otherwise the sender gets a turn later. */
    synchronized boolean isFree(Sender sender) {
        if (throttle.debtNanos(PrincipalThrottle.Rate.BYTES_OUT) == 0) {
            return true;
        }
        waitingSinceNanos.putIfAbsent(sender, clock.nanoTime());
        if (!turnScheduled) {
            scheduleTurn();
        }
        return false;
    }

    /** Does the same as {@link #isFree}, and counts the response if it may be sent now. */
    synchronized boolean tryTake(Sender sender, int bytes) {
        boolean free = isFree(sender);
        if (free) {
            throttle.take(PrincipalThrottle.Rate.BYTES_OUT, bytes);
        }
        return free;
    }

    synchronized void leave(Sender sender) {
        waitingSinceNanos.remove(sender);
    }

    /** Waits for the debt as it is now, not for later debts, so that every sender gets its turn. */
    private synchronized void scheduleTurn() {
        turnScheduled = false;
        long debtNanos = throttle.debtNanos(PrincipalThrottle.Rate.BYTES_OUT);
        while (!turnScheduled && !waitingSinceNanos.isEmpty()) {
            Sender first = waitingSinceNanos.keySet().iterator().next();
            try {
                throttle.countDelay(
                        PrincipalThrottle.Rate.BYTES_OUT,
                        clock.nanoTime() - waitingSinceNanos.get(first) + debtNanos);
                first.later(debtNanos, () -> runTurn(first));
                turnScheduled = true;
            } catch (RefusedException e) {
                leave(first);
                first.later(0, () -> first.onRefusal(e.failure()));
            }
        }
    }

    private void runTurn(Sender sender) {
        leave(sender);
        try {
            sender.onTurn();
        } finally {
            scheduleTurn();
        }
    }
}
