// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.memory;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;

/**
 * Limits the bytes that all connections of a Kafka gateway hold for one purpose. Callers that wait
 * for bytes are served in order of arrival. Thread-safe.
 */
public final class GatewayByteBudget {
    private record Waiter(long bytes, Runnable whenTaken) {}

    private final long limitBytes;
    private final Deque<Waiter> waiters = new ArrayDeque<>();
    private long takenBytes;

    public GatewayByteBudget(long limitBytes) {
        this.limitBytes = limitBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }

    public synchronized long takenBytes() {
        return takenBytes;
    }

    /** Returns the part that is taken, or 1 while a caller waits. */
    public synchronized double use() {
        return waiters.isEmpty() ? (double) takenBytes / limitBytes : 1;
    }

    /** Takes bytes if they are free, and no earlier caller waits. Returns whether it did. */
    public synchronized boolean tryTake(long bytes) {
        if (!waiters.isEmpty() || takenBytes + bytes > limitBytes) {
            return false;
        }
        takenBytes += bytes;
        return true;
    }

    /**
     * Takes bytes once they are free, after all earlier callers.
     *
     * @param whenTaken runs on any thread, and must not block
     */
    public void take(long bytes, Runnable whenTaken) {
        if (bytes > limitBytes) {
            throw new IllegalArgumentException(
                    bytes + " bytes exceed the whole budget of " + limitBytes);
        }
        synchronized (this) {
            waiters.add(new Waiter(bytes, whenTaken));
        }
        release(0);
    }

    public void release(long bytes) {
        List<Waiter> served = new ArrayList<>();
        synchronized (this) {
            takenBytes -= bytes;
            while (!waiters.isEmpty() && takenBytes + waiters.element().bytes <= limitBytes) {
                takenBytes += waiters.element().bytes;
                served.add(waiters.remove());
            }
        }
        served.forEach(waiter -> waiter.whenTaken.run());
    }
}
