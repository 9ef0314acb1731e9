// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import static io.taffrail.model.Invariants.check;

import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;

/**
 * State at the beginning of a leader epoch.
 *
 * @param brokerId the leader
 * @param partition state of the partition when the broker became its leader
 * @param epochStartOffset the leader's log end, which is the epoch's first offset
 * @param highWatermark high watermark known from earlier epochs; may be too low
 * @param lag time that a member may stay behind the log end before it is out of sync
 * @param now present time, in nanoseconds of the clock that all later times come from
 */
public record LeadershipStart(
        int brokerId,
        PartitionEntry partition,
        long epochStartOffset,
        long highWatermark,
        ClusterMembers members,
        Duration lag,
        long now) {
    public LeadershipStart {
        check(partition.isLedBy(brokerId), "broker %d does not lead %s", brokerId, partition);
        check(
                highWatermark <= epochStartOffset,
                "high watermark %d is above the log end %d",
                highWatermark,
                epochStartOffset);
    }
}
