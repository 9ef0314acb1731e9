// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.planted;

import io.taffrail.broker.replication.decide.FollowerState;
import io.taffrail.broker.replication.decide.LeaderState;
import io.taffrail.broker.replication.decide.LeadershipStart;
import io.taffrail.broker.replication.decide.ReplicaStateFactory;
import java.util.function.BiFunction;
import java.util.function.Function;

/** Rules with wrong leaders or wrong followers. */
public record WrongRules(
        Function<LeadershipStart, LeaderState> leaders,
        BiFunction<Integer, Integer, FollowerState> followers)
        implements ReplicaStateFactory {
    public static WrongRules ofLeaders(Function<LeadershipStart, LeaderState> leaders) {
        return new WrongRules(leaders, FollowerState::new);
    }

    static WrongRules ofFollowers(BiFunction<Integer, Integer, FollowerState> followers) {
        return new WrongRules(LeaderState::new, followers);
    }

    @Override
    public LeaderState leader(LeadershipStart start) {
        return leaders.apply(start);
    }

    @Override
    public FollowerState follower(int brokerId, int leaderEpoch) {
        return followers.apply(brokerId, leaderEpoch);
    }
}
