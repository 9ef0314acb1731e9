// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import io.taffrail.model.TopicId;
import java.util.Optional;

/**
 * Asks the controller, on behalf of a tiered partition's leader, to record a newly uploaded
 * manifest or higher start offsets in the partition's {@code TierState}. Repeating it has no
 * further effect.
 *
 * @param logStartOffset new log start; a lower one than the present is ignored
 * @param localStartOffset new local start; a lower one than the present is ignored
 * @param previous manifest that {@code uploaded} replaces (S3)
 */
public record TierCommit(
        TopicId topicId,
        int partition,
        TierId tierId,
        int leaderEpoch,
        long logStartOffset,
        long localStartOffset,
        Optional<ObjectName> previous,
        Optional<ManifestPointer> uploaded) {

    /** Returns {@code state} with all that this commit asks for. */
    public TierState applyTo(TierState state) {
        long logStart = Math.max(state.logStartOffset(), logStartOffset);
        return new TierState(
                logStart,
                Math.max(logStart, Math.max(state.localStartOffset(), localStartOffset)),
                uploaded.or(state::uploaded),
                false);
    }
}
