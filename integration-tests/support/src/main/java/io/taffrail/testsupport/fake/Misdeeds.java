// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.fake;

import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;

/** Faults of a fake broker. Tests set them; counters count down to 0 as the faults happen. */
public final class Misdeeds {
    /** Number of requests that are stored before the stream breaks instead of answering. */
    public final AtomicInteger breaksAfterStoring = new AtomicInteger();

    /** Number of requests that break the stream and are neither stored nor answered. */
    public final AtomicInteger breaksBeforeStoring = new AtomicInteger();

    /** Number of requests that are stored and never answered. */
    public final AtomicInteger lostAnswers = new AtomicInteger();

    /** Number of Fetch responses after each of which the stream breaks. */
    public final AtomicInteger breaksAfterFetching = new AtomicInteger();

    /** Errors that close the next slots that a client opens or writes to. */
    public final Queue<LogFailure> closings = new ConcurrentLinkedQueue<>();

    /** True while Produce requests are stored without an answer. */
    public volatile boolean holdsAnswers;

    /** Whether the broker forwards requests for partitions that it does not lead. */
    public volatile boolean forwards;

    /** True while the broker drops all messages from and to clients, like a paused process. */
    public volatile boolean hangs;

    /**
     * True while the broker sends no metadata of topics, as if it were disconnected from the
     * controllers.
     */
    public volatile boolean tellsNoNews;

    /**
     * True while the broker refuses the calls of groups, as if it could not reach their
     * coordinator.
     */
    public volatile boolean reachesNoCoordinator;

    /** Number of calls that were refused for that reason so far. */
    public final AtomicInteger refusedGroupCalls = new AtomicInteger();

    Misdeeds() {}

    /** Counts one fault down. Returns whether it must happen. */
    static boolean takes(AtomicInteger count) {
        return count.getAndUpdate(n -> Math.max(0, n - 1)) > 0;
    }

    /** Refuses a request if a test has set an error for it. */
    void refuseIfSet() throws RefusedException {
        LogFailure closing = closings.poll();
        if (closing != null) {
            throw new RefusedException(closing);
        }
    }
}
