// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.taffrail.api.v1.QuotaNotice;
import java.util.concurrent.TimeUnit;

/**
 * Remembers what the broker has said about the quota of one Kafka connection's client, and how long
 * the connection must pause. The broker counts the gateway's calls, but does not delay them: they
 * would hold memory that all clients share, and the client would send its records again after a
 * timeout. The connection pauses instead. Thread-safe.
 */
public final class KafkaQuotaState {
    private volatile long untilNanos = System.nanoTime();
    private volatile long bytesInPerSecond;
    private volatile long bytesOutPerSecond;

    void onProduce(QuotaNotice notice) {
        bytesInPerSecond = notice.getBytesPerSecond();
        pause(notice.getWaitMs());
    }

    void onFetch(QuotaNotice notice) {
        bytesOutPerSecond = notice.getBytesPerSecond();
        pause(notice.getWaitMs());
    }

    synchronized void pause(long waitMs) {
        if (waitMs > 0 && waitMs > waitMs()) {
            untilNanos =
                    System.nanoTime()
                            + TimeUnit.MILLISECONDS.toNanos(Math.min(waitMs, Integer.MAX_VALUE));
        }
    }

    /** Returns the time for which the client must still pause. */
    public int waitMs() {
        return (int) TimeUnit.NANOSECONDS.toMillis(Math.max(0, untilNanos - System.nanoTime()));
    }

    public boolean limitsWrites() {
        return bytesInPerSecond > 0;
    }

    /** Returns the bytes that the client may read in a second. */
    long readableBytes() {
        return bytesOutPerSecond > 0 ? bytesOutPerSecond : Long.MAX_VALUE;
    }
}
