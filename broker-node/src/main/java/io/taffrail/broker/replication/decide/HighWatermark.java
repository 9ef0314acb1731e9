// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

/** Calculation of the high watermark (I3). */
final class HighWatermark {
    private HighWatermark() {}

    /**
     * Returns the new high watermark. A record is committed once every replica that could be
     * elected has it, and the committed ISR has its minimum. What was committed once stays
     * committed.
     */
    static long advance(
            long highWatermark, long acknowledgedByMaximalIsr, int committedIsr, int minIsr) {
        if (committedIsr < minIsr) {
            // KIP-966: otherwise a replica in the ELR could lack a committed record.
            return highWatermark;
        }
        return Math.max(highWatermark, acknowledgedByMaximalIsr);
    }
}
