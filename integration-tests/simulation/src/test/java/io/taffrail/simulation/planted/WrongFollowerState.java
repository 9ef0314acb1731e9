// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.planted;

import io.taffrail.broker.replication.decide.FollowerState;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/** Followers that break P12, P27 or I6. */
class WrongFollowerState extends FollowerState {
    private WrongFollowerState(int brokerId, int leaderEpoch) {
        super(brokerId, leaderEpoch);
    }

    static FollowerState cutsWhatIsCommitted(int brokerId, int leaderEpoch) {
        return new WrongFollowerState(brokerId, leaderEpoch) {
            @Override
            public boolean mayTruncateCommitted(PartitionEntry partition, OptionalInt lastEpoch) {
                return mayTruncateDamage(partition, lastEpoch);
            }
        };
    }

    static FollowerState cutsNothing(int brokerId, int leaderEpoch) {
        return new WrongFollowerState(brokerId, leaderEpoch) {
            @Override
            public long truncationOffset(
                    long leaderEndOffset, Optional<OffsetAndEpoch> ownEnd, long logStart) {
                return Long.MAX_VALUE;
            }
        };
    }

    static FollowerState servesItsWholeLog(int brokerId, int leaderEpoch) {
        return new WrongFollowerState(brokerId, leaderEpoch) {
            @Override
            public OptionalLong servedEnd(OptionalLong leaderHighWatermark, long logEndOffset) {
                return OptionalLong.of(logEndOffset);
            }
        };
    }
}
