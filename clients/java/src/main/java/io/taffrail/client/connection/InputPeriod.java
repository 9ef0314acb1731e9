// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

/**
 * Period in the life of one thread, which ends when that thread finishes an input. It decides
 * whether the application has asked for the result of a record in time. Only its own thread changes
 * it, and any thread may read it.
 *
 * <p>A loop that polls, sends A, polls again and then waits for A has asked too late, because the
 * second poll has finished the period of A. The thread of a web server never finishes an input, so
 * it may wait for its records at any time.
 */
public final class InputPeriod {
    private static final long NEVER = Long.MAX_VALUE;
    private static final ThreadLocal<InputPeriod> CURRENT =
            ThreadLocal.withInitial(() -> new InputPeriod(0));

    /**
     * Wait for a result, or a stage that gets it.
     *
     * @param askedAt value of {@link Outputs#now} at its beginning
     */
    public record Question(long askedAt, InputPeriod asker) {
        public static Question now() {
            return new Question(Outputs.now(), current());
        }
    }

    private final Thread thread = Thread.currentThread();
    private final long previousFinishAt; // 0 if the thread has never finished an input
    private volatile long finishedAt = NEVER;
    private volatile Object source; // member or handler call that gave the input; null without one

    private InputPeriod(long previousFinishAt) {
        this.previousFinishAt = previousFinishAt;
    }

    public static InputPeriod current() {
        return CURRENT.get();
    }

    /** Notes that this thread has got an input. */
    public static void enter(Object source) {
        current().source = source;
    }

    /**
     * Separates this thread's earlier records from its next input, unless it still works on an
     * input from another source.
     */
    public static void leave(Object source) {
        InputPeriod period = current();
        if (period.source == null || period.source.equals(source)) {
            CURRENT.set(new InputPeriod(period.previousFinishAt));
        }
    }

    /** Notes that this thread has finished an input. */
    static void finish() {
        long now = Outputs.advance();
        current().finishedAt = now;
        CURRENT.set(new InputPeriod(now));
    }

    /** Returns whether the thread has got or finished an input in this period. */
    boolean hasInput() {
        return source != null || finishedAt != NEVER;
    }

    /** Returns whether the thread has no input, and has never finished one. */
    public boolean isOutsideOfLoops() {
        return !hasInput() && previousFinishAt == 0;
    }

    /**
     * Returns whether a question about a record of this period came before its input was finished.
     * If a helper thread has sent the record, the input is that of the thread that asks.
     */
    public boolean isInTime(Question question, long sentAt) {
        InputPeriod asker = question.asker();
        return question.askedAt() < finishedAt
                && (asker.thread.equals(thread) || asker.previousFinishAt <= sentAt);
    }
}
