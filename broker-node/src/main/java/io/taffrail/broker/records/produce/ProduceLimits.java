// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import java.time.Duration;

/**
 * Limits for clients that write.
 *
 * @param maxInFlight maximum number of unanswered requests in a slot
 * @param maxSlots maximum number of open slots in a stream
 * @param maxWaitingBytes maximum size of a stream's requests that are received but not yet in the
 *     log. At the limit, the broker stops reading the stream. One request may exceed it
 * @param largeRequestBytes size from which a worker checks a request. For a batch of 256 KiB, the
 *     change of threads would add a quarter to the CPU time. Workers also check all compressed
 *     batches
 * @param idleInterval maximum time without a response in an open slot
 * @param producerIdTimeout maximum time that InitProducer waits for the active controller
 */
public record ProduceLimits(
        int maxInFlight,
        int maxSlots,
        int maxWaitingBytes,
        int largeRequestBytes,
        Duration idleInterval,
        Duration producerIdTimeout) {
    /**
     * Allows 32 requests in flight, because the log remembers 32 batches of a producer (P23). A
     * client could not safely send more of them again.
     */
    public static final ProduceLimits DEFAULT =
            new ProduceLimits(
                    32, 10_000, 8 << 20, 320 << 10, Duration.ofSeconds(30), Duration.ofSeconds(10));

    public ProduceLimits {
        require(maxInFlight >= 1, "maxInFlight", maxInFlight, "at least 1");
        require(maxSlots >= 1, "maxSlots", maxSlots, "at least 1");
        require(maxWaitingBytes >= 1, "maxWaitingBytes", maxWaitingBytes, "at least 1");
        require(largeRequestBytes >= 0, "largeRequestBytes", largeRequestBytes, "at least 0");
        require(
                isPlausible(idleInterval),
                "idleInterval",
                idleInterval,
                "1 to " + Integer.MAX_VALUE + " ms");
        require(
                isPlausible(producerIdTimeout),
                "producerIdTimeout",
                producerIdTimeout,
                "1 to " + Integer.MAX_VALUE + " ms");
    }

    private static boolean isPlausible(Duration duration) {
        return duration.compareTo(Duration.ofMillis(1)) >= 0
                && duration.compareTo(Duration.ofMillis(Integer.MAX_VALUE)) <= 0;
    }

    private static void require(boolean holds, String name, Object value, String allowed) {
        if (!holds) {
            throw new IllegalArgumentException(name + " is " + value + ", but must be " + allowed);
        }
    }

    public ProduceLimits withMaxInFlight(int value) {
        return new ProduceLimits(
                value,
                maxSlots,
                maxWaitingBytes,
                largeRequestBytes,
                idleInterval,
                producerIdTimeout);
    }

    public ProduceLimits withMaxSlots(int value) {
        return new ProduceLimits(
                maxInFlight,
                value,
                maxWaitingBytes,
                largeRequestBytes,
                idleInterval,
                producerIdTimeout);
    }

    public ProduceLimits withMaxWaitingBytes(int value) {
        return new ProduceLimits(
                maxInFlight, maxSlots, value, largeRequestBytes, idleInterval, producerIdTimeout);
    }

    public ProduceLimits withIdleInterval(Duration value) {
        return new ProduceLimits(
                maxInFlight,
                maxSlots,
                maxWaitingBytes,
                largeRequestBytes,
                value,
                producerIdTimeout);
    }
}
