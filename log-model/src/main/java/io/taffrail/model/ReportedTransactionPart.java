// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * Identifies the open part of a Kafka transaction in one partition or consumer group, as the leader
 * or the group's coordinator has reported it (K4). A marker ends only that part, and only in that
 * leader epoch, so a late marker cannot end the next transaction.
 *
 * @param first its first offset, or the grant of its positions; empty if there was none
 */
public record ReportedTransactionPart(int leaderEpoch, OptionalLong first) {
    /** Returns why somebody in another epoch takes no marker for it. */
    public Optional<LogFailure> refusalIn(int presentEpoch) {
        return presentEpoch == leaderEpoch
                ? Optional.empty()
                : Optional.of(
                        LogFailure.of(
                                LogError.STALE_EPOCH,
                                "the share was reported in leader epoch %d, but this is %d"
                                        .formatted(leaderEpoch, presentEpoch)));
    }
}
