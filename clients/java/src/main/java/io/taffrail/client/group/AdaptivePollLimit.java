// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import io.taffrail.client.GroupConsumerSettings;
import java.time.Duration;

/**
 * Adapts the number of records in a poll to the speed at which the application processes them. A
 * group consumer commits, releases partitions and notices their loss only between two polls, so the
 * records of one poll must take little time. For one thread at a time.
 */
final class AdaptivePollLimit {
    /** Gives 3 s with the default release timeout, which is also well below the session timeout. */
    private static final int POLLS_PER_RELEASE_TIMEOUT = 20;

    private static final long LEAST_TARGET_NANOS = Duration.ofMillis(100).toNanos();
    private static final int FIRST_LIMIT = 10;

    /** First limit with manual commits, with which applications usually work in batches. */
    private static final int FIRST_MANUAL_LIMIT = 100;

    private static final long MAX_GROWTH = 10;

    private final int maxRecords;
    private final long targetNanos;
    private int limit;
    private int returnedCount;
    private long returnedNanos;

    /** Shortest time for the records of a poll since one had a single record; 0 before that. */
    private long shortestNanos;

    AdaptivePollLimit(GroupConsumerSettings settings) {
        maxRecords = settings.reading().maxPollRecords();
        targetNanos =
                Math.max(
                        LEAST_TARGET_NANOS,
                        settings.releaseTimeout().toNanos() / POLLS_PER_RELEASE_TIMEOUT);
        limit = Math.min(maxRecords, settings.autoCommit() ? FIRST_LIMIT : FIRST_MANUAL_LIMIT);
    }

    /** Called when a poll returns records. */
    void returned(int count, long nowNanos) {
        returnedCount = count;
        returnedNanos = nowNanos;
    }

    /** Called when a poll begins. Returns the number of records that it may return. */
    int nextLimit(long nowNanos) {
        if (returnedCount > 0) {
            adapt(returnedCount, Math.max(1, nowNanos - returnedNanos));
            returnedCount = 0;
        }
        return limit;
    }

    private void adapt(int count, long tookNanos) {
        shortestNanos = count == 1 ? tookNanos : Math.min(shortestNanos, tookNanos);
        // An application may pause or flush after each poll. Fewer records do not shorten that,
        // so without this allowance it would get one record at a time for ever.
        long allowedNanos = Math.max(targetNanos, 2 * shortestNanos);
        double fitting = (double) count * allowedNanos / tookNanos;
        long rounded = (long) (tookNanos <= targetNanos ? fitting + 1 : fitting);
        long most = Math.min(maxRecords, Math.max(limit, count * MAX_GROWTH));
        limit = (int) Math.max(1, Math.min(rounded, most));
    }
}
