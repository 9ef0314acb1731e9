// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.consume;

import java.util.concurrent.TimeUnit;

/**
 * Measures from a client's commits how fast it processes records, and sizes the window of
 * uncommitted records to fit (C1). Pure, and for one thread.
 *
 * <p>A client that commits nothing may be busy, or may wait for more records. The broker cannot see
 * which. So a full window grows, and the client's earlier commits decide how soon and how fast.
 */
final class ConsumerPace {
    /** Work that the window holds. A revocation waits behind it. */
    private static final long WORK_NANOS = TimeUnit.SECONDS.toNanos(2);

    /**
     * Responses in a window. It is also the first window, so the first responses have one record.
     */
    private static final int RESPONSES = 8;

    /** Commits of single responses after which a silent client is taken to be busy. */
    private static final int HABIT = 8;

    private static final long PATIENCE_NANOS = TimeUnit.MILLISECONDS.toNanos(400);
    private static final long BUSY_PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);
    private static final long MAX_WINDOW = Integer.MAX_VALUE;

    private long window = RESPONSES;
    private long fitting = 1; // records that the client processes in WORK_NANOS
    private long growth = 1;
    private long commits;
    private boolean collects;
    private long workingSinceNanos;
    private long grownNanos;
    private long intervalNanos;

    long windowRecords() {
        return window;
    }

    long responseRecords() {
        return Math.max(1, window / RESPONSES);
    }

    /** Returns whether the client has ever committed several responses at once. */
    boolean collects() {
        return collects;
    }

    /** Returns how long the client worked for its last commit, or 0 before the first one. */
    long intervalNanos() {
        return intervalNanos;
    }

    /** Returns how long the client has had records without a commit. */
    long silenceNanos(long nowNanos) {
        return nowNanos - workingSinceNanos;
    }

    /** Called when a client gets records after it had committed all. Idle time is not measured. */
    void started(long nowNanos) {
        workingSinceNanos = nowNanos;
        grownNanos = nowNanos;
    }

    /**
     * Called with a request that commits at least one record.
     *
     * @param responses number of responses whose last record it commits
     */
    void committed(long records, int responses, long nowNanos) {
        intervalNanos = Math.max(1, silenceNanos(nowNanos));
        fitting = Math.max(1, Math.min(records, MAX_WINDOW) * WORK_NANOS / intervalNanos);
        commits++;
        collects |= responses > 1;
        // Commits that arrive together look very fast, so each adds only twice its records.
        long measured = Math.min(window + 2 * records, fitting);
        // A smaller window could stop a client that collects records before its next commit.
        resize(collects ? Math.max(Math.max(window, measured), 2 * records) : measured);
        growth = 1;
        started(nowNanos);
    }

    /** Called about twice a second while only the window keeps records from the client. */
    void onFull(long nowNanos) {
        if (!collects && commits >= HABIT) {
            if (nowNanos - grownNanos >= Math.max(BUSY_PATIENCE_NANOS, 2 * intervalNanos)) {
                grownNanos = nowNanos;
                resize(window + fitting);
            }
        } else if (silenceNanos(nowNanos) >= Math.max(PATIENCE_NANOS, patienceNanos())) {
            resize(window + growth);
            growth = Math.min(2 * growth, MAX_WINDOW);
        }
    }

    /** Limits the wait for a client that collects, whose interval may be that of a quiet topic. */
    private long patienceNanos() {
        return collects ? Math.min(2 * intervalNanos, 2 * BUSY_PATIENCE_NANOS) : 2 * intervalNanos;
    }

    private void resize(long records) {
        window = Math.min(records, MAX_WINDOW);
    }
}
