// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.fetch;

import io.taffrail.api.v1.Position;
import io.taffrail.broker.replication.PartitionLeader;

/** Positions in a leader's log, in the form that clients get. */
final class Places {
    private Places() {}

    /**
     * Returns the position of the next record, with the leader epoch of the record before it if the
     * log still has that record.
     */
    static Position before(PartitionLeader leader, long offset) {
        Position.Builder position = Position.newBuilder().setOffset(offset);
        if (offset > leader.logStartOffset()) {
            leader.epochOf(offset - 1).ifPresent(position::setLeaderEpoch);
        }
        return position.build();
    }
}
