// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import java.util.concurrent.atomic.AtomicLong;

/** Counters of the bytes that a leader or follower has exchanged with clients. Thread-safe. */
public final class ClientTraffic {
    private final AtomicLong received = new AtomicLong();
    private final AtomicLong served = new AtomicLong();
    private final Runnable afterServing;

    public ClientTraffic() {
        this(() -> {});
    }

    public ClientTraffic(Runnable afterServing) {
        this.afterServing = afterServing;
    }

    public void onReceived(long bytes) {
        received.addAndGet(bytes);
    }

    public void onServed(long bytes) {
        served.addAndGet(bytes);
        afterServing.run();
    }

    public long receivedBytes() {
        return received.get();
    }

    public long servedBytes() {
        return served.get();
    }

    /** Returns the served bytes and counts from 0 again. A follower passes them to its leader. */
    public long takeServedBytes() {
        return served.get() == 0 ? 0 : served.getAndSet(0);
    }
}
