// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

/**
 * Creates the state machines of a broker's replicas: a {@link LeaderState} for a leader, and a
 * {@link FollowerState} for a follower.
 */
public interface ReplicaStateFactory {
    /** The rules of the protocol, without changes. */
    ReplicaStateFactory PROTOCOL =
            new ReplicaStateFactory() {
                @Override
                public LeaderState leader(LeadershipStart start) {
                    return new LeaderState(start);
                }

                @Override
                public FollowerState follower(int brokerId, int leaderEpoch) {
                    return new FollowerState(brokerId, leaderEpoch);
                }
            };

    /** Creates the state machine of a leader. */
    LeaderState leader(LeadershipStart start);

    /** Creates the state machine of a follower. */
    FollowerState follower(int brokerId, int leaderEpoch);
}
