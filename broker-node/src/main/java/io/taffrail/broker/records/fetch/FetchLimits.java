// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.broker.MemoryPlan;
import java.time.Duration;

/**
 * Limits for clients that read.
 *
 * @param maxSlotsPerStream maximum number of open slots in a Fetch stream. Further slots are
 *     refused with OVERLOADED
 * @param maxCreditBytes maximum balance of a slot. Credit above it is lost
 * @param maxResponseBytes maximum size of a response, even if the client allows more. A single
 *     batch may still be larger
 * @param onReadyThresholdBytes responses of a stream that may wait for the client before the broker
 *     stops reading the log for it
 * @param heldBytes maximum memory for all responses that wait for slow clients
 * @param idleInterval maximum time without a response in an open slot
 * @param tailAge time for which appended records are expected to be in memory, so that their reads
 *     need not queue behind reads of the disk
 */
public record FetchLimits(
        int maxSlotsPerStream,
        long maxCreditBytes,
        int maxResponseBytes,
        int onReadyThresholdBytes,
        long heldBytes,
        Duration idleInterval,
        Duration tailAge) {
    public static final FetchLimits DEFAULT =
            new FetchLimits(
                    10_000,
                    1L << 30,
                    8 << 20,
                    2 << 20,
                    256L << 20,
                    Duration.ofSeconds(10),
                    Duration.ofSeconds(5));

    public FetchLimits {
        require(maxSlotsPerStream >= 1, "maxSlotsPerStream", maxSlotsPerStream);
        require(maxCreditBytes >= 1, "maxCreditBytes", maxCreditBytes);
        require(maxResponseBytes >= 1, "maxResponseBytes", maxResponseBytes);
        require(onReadyThresholdBytes >= 1, "onReadyThresholdBytes", onReadyThresholdBytes);
        require(heldBytes >= 0, "heldBytes", heldBytes);
        require(idleInterval.toMillis() >= 1, "idleInterval", idleInterval);
        require(!tailAge.isNegative(), "tailAge", tailAge);
    }

    /** Returns these limits with no more memory for responses than the plan allows. */
    FetchLimits within(MemoryPlan memory) {
        return new FetchLimits(
                maxSlotsPerStream,
                maxCreditBytes,
                maxResponseBytes,
                onReadyThresholdBytes,
                Math.min(heldBytes, memory.fetchBufferBytes()),
                idleInterval,
                tailAge);
    }

    private static void require(boolean holds, String what, Object value) {
        if (!holds) {
            throw new IllegalArgumentException(what + " must not be " + value);
        }
    }
}
