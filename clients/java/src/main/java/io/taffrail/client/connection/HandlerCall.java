// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

/**
 * Call of a handler, as the sender of records. No commit depends on those of a call that fails,
 * because it is retried. Thread-safe.
 */
public final class HandlerCall implements AutoCloseable {
    /** Sender of all records outside of handlers, on which any commit may depend. */
    private static final HandlerCall NONE = new HandlerCall(true);

    private static final ThreadLocal<HandlerCall> CURRENT = ThreadLocal.withInitial(() -> NONE);

    private volatile boolean hasFinishedInput;
    private volatile boolean hasEnded;

    private HandlerCall(boolean hasFinishedInput) {
        this.hasFinishedInput = hasFinishedInput;
    }

    /** Begins a call on this thread, which must also close it. */
    public static HandlerCall begin() {
        HandlerCall call = new HandlerCall(false);
        CURRENT.set(call);
        InputPeriod.leave(call);
        InputPeriod.enter(call);
        return call;
    }

    public static HandlerCall current() {
        return CURRENT.get();
    }

    /** Notes that the handler has returned or committed by hand, or that its input is skipped. */
    public void finishInput() {
        hasFinishedInput = true;
        InputPeriod.finish();
    }

    boolean hasFinishedInput() {
        return hasFinishedInput;
    }

    boolean hasFailed() {
        return hasEnded && !hasFinishedInput;
    }

    @Override
    public void close() {
        hasEnded = true;
        CURRENT.set(NONE);
        InputPeriod.leave(this);
    }
}
