// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

/**
 * Acknowledgement by a follower of what it has stored.
 *
 * @param brokerEpoch the follower's registration
 * @param subscription number of the subscription that it belongs to; older ones are ignored (P12)
 * @param offset exclusive end of the follower's log; fsynced under {@code flush=commit}
 * @param logStartOffset log start offset that is durable at the follower
 * @param compactedOffset exclusive end of what the follower has compacted
 */
public record FollowerAck(
        int brokerId,
        long brokerEpoch,
        long subscription,
        long offset,
        long logStartOffset,
        long compactedOffset) {}
