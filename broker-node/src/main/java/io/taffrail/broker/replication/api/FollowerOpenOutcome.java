// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.logstore.RestartPoint;
import io.taffrail.model.LogFailure;
import java.util.OptionalInt;

/**
 * Holds a leader's answer to a follower that opens replication (P12). The follower is accepted,
 * must truncate its log, must begin again, or is refused.
 */
public sealed interface FollowerOpenOutcome {
    /** The logs agree up to the follower's end. The leader sends entries from there on. */
    record Accepted(ReplicaSubscription subscription) implements FollowerOpenOutcome {}

    /**
     * The logs diverge. The follower truncates its log and opens again (KIP-279).
     *
     * @param leaderEpoch largest epoch of the leader's log at or below the follower's last one;
     *     empty if there is none
     * @param endOffset exclusive end of that epoch in the leader's log
     */
    record Diverged(OptionalInt leaderEpoch, long endOffset) implements FollowerOpenOutcome {}

    /** The follower cannot use its log. It deletes all entries and opens again at {@code from}. */
    record Restart(RestartPoint from) implements FollowerOpenOutcome {}

    /** The request was refused. */
    record Refused(LogFailure why) implements FollowerOpenOutcome {}
}
