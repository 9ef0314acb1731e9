// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

/**
 * The rule that moves the high watermark (I3). {@link LeaderState} shows an example of the maximal
 * ISR.
 */
final class HighWatermark {
    private HighWatermark() {}

    /**
     * Returns the new high watermark. A record is committed once every replica that could be
     * elected has it, and the committed ISR has at least the min ISR. The result is never below the
     * present high watermark, because consumers may have read up to there.
     *
     * <p>With a high watermark of 100 and a min ISR of 2:
     *
     * <pre>
     * acknowledged  committed ISR  result
     * 120           2 members      120
     *  90           2 members      100     what was committed stays committed
     * 120           1 member       100     the ELR has only the records below 100
     * </pre>
     *
     * @param acknowledgedByMaximalIsr lowest offset that a member of the maximal ISR has
     *     acknowledged
     * @param committedIsr size of the ISR in the metadata, without proposed members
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
