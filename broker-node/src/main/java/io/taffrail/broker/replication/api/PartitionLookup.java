// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;

/** Result of the search for a partition's leader. */
public sealed interface PartitionLookup {
    /** This broker leads the partition. */
    record Here(PartitionLeader leader) implements PartitionLookup {}

    /** Another broker leads the partition. */
    record Elsewhere(
            TopicPartition partition, int leaderId, HostPort leaderAddress, int leaderEpoch)
            implements PartitionLookup {
        /**
         * Returns the error for a request that this broker must not forward. It names the leader.
         */
        public LogFailure notLeader() {
            return LogFailure.of(
                            LogError.NOT_LEADER,
                            "broker %d leads %s, at %s"
                                    .formatted(leaderId, partition, leaderAddress))
                    .with("leader_id", leaderId)
                    .with("leader_address", leaderAddress)
                    .with("leader_epoch", leaderEpoch);
        }
    }

    /** Returns NOT_LEADER instead of another broker if the request must not be forwarded. */
    default PartitionLookup withForwarding(boolean mayForward) {
        return !mayForward && this instanceof Elsewhere elsewhere
                ? new Failed(elsewhere.notLeader())
                : this;
    }

    /** No leader was found, or it is unknown: UNKNOWN_TOPIC, LEADER_UNKNOWN or SHUTTING_DOWN. */
    record Failed(LogFailure failure) implements PartitionLookup {}
}
