// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.consume;

import java.time.Duration;

/**
 * Lets a client commit its last records before the broker ends its Consume stream (C2). It decides
 * whether further records are held back meanwhile, and when the wait is given up. Holding them back
 * throughout would be wrong, because a silent client may be waiting for more records before it
 * commits. Pure, and for one thread.
 */
final class ConsumeStreamDrain {
    private static final Duration PATIENCE = Duration.ofSeconds(5);
    private static final Duration BUSY_PATIENCE = Duration.ofMinutes(1);

    /** Time to store the commit of a client that will not commit the rest without more records. */
    private static final Duration STORING = Duration.ofSeconds(1);

    private enum Stage {
        /** Records are held back. */
        HOLDING,
        /** Records flow until the next commit, because the silent client may wait for them. */
        FEEDING,
        /** Records are held back, and the next silence ends the stream. */
        CLOSING
    }

    private final ConsumeWindow window;
    private Stage stage = Stage.HOLDING;
    private long patienceNanos = PATIENCE.toNanos();
    private long sinceNanos;

    private ConsumeStreamDrain(ConsumeWindow window, long nowNanos) {
        this.window = window;
        this.sinceNanos = nowNanos;
    }

    /** Returns the drain of a stream that works, and so can wait for a commit without a limit. */
    static ConsumeStreamDrain patient(ConsumeWindow window, long nowNanos) {
        return new ConsumeStreamDrain(window, nowNanos);
    }

    /** Returns the drain of a stream that cannot deliver all partitions. */
    static ConsumeStreamDrain urgent(ConsumeWindow window, long nowNanos) {
        ConsumeStreamDrain drain = new ConsumeStreamDrain(window, nowNanos);
        drain.close(window.pace().collects() ? PATIENCE.toNanos() : drain.busyNanos(PATIENCE));
        return drain;
    }

    boolean holdsRecords() {
        return stage != Stage.FEEDING;
    }

    /** Called when the client has committed records. */
    void committed(long nowNanos) {
        sinceNanos = nowNanos;
        if (stage == Stage.FEEDING) {
            close(window.pace().collects() ? STORING.toNanos() : busyNanos(BUSY_PATIENCE));
        }
    }

    private long busyNanos(Duration atLeast) {
        return Math.max(atLeast.toNanos(), 2 * window.pace().intervalNanos());
    }

    private void close(long newPatienceNanos) {
        stage = Stage.CLOSING;
        patienceNanos = newPatienceNanos;
    }

    void onTick(long nowNanos) {
        if (stage == Stage.HOLDING && isSilent(nowNanos)) {
            stage = Stage.FEEDING;
        }
    }

    /** Returns whether the stream must end although records are uncommitted. */
    boolean isOverdue(long nowNanos) {
        return (stage == Stage.CLOSING && isSilent(nowNanos)) || window.isStuck(nowNanos);
    }

    private boolean isSilent(long nowNanos) {
        return nowNanos - sinceNanos >= patienceNanos;
    }
}
