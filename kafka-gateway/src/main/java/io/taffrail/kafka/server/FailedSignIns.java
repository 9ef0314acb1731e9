// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.server;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.taffrail.model.Clock;
import java.net.InetAddress;
import java.util.concurrent.TimeUnit;

/**
 * Delays new connections from IP addresses whose sign-ins keep failing, by up to five seconds. Each
 * guess costs the gateway a TLS handshake, on the threads of its other clients. Thread-safe.
 */
public final class FailedSignIns {
    private static final long STEP_MS = 50;
    private static final long FREE_MS = 20 * STEP_MS;
    static final long LONGEST_WAIT_MS = 5_000;
    private static final int MAX_ADDRESSES = 10_000;

    /** Time at which an address has paid for its failures. */
    private final Cache<InetAddress, Long> paidMs =
            CacheBuilder.newBuilder().maximumSize(MAX_ADDRESSES).build();

    private final Clock clock;

    public FailedSignIns(Clock clock) {
        this.clock = clock;
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(clock.nanoTime());
    }

    public synchronized void onFailure(InetAddress address) {
        long debtMs = Math.min(debtMs(address) + STEP_MS, LONGEST_WAIT_MS);
        paidMs.put(address, nowMs() + debtMs);
    }

    private long debtMs(InetAddress address) {
        Long paid = paidMs.getIfPresent(address);
        return paid == null ? -FREE_MS : Math.max(-FREE_MS, paid - nowMs());
    }

    /**
     * Returns the time for which a new connection must wait, and lets the next one wait longer.
     * With {@link #LONGEST_WAIT_MS}, it has no turn, and is closed after that time.
     */
    synchronized long takeTurnMs(InetAddress address) {
        long debtMs = debtMs(address);
        if (debtMs > 0) {
            onFailure(address);
        }
        return debtMs > LONGEST_WAIT_MS - STEP_MS ? LONGEST_WAIT_MS : Math.max(0, debtMs);
    }
}
