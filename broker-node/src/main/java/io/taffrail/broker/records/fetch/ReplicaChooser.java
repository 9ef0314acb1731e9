// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.api.v1.Isolation;
import io.taffrail.api.v1.Routing;
import io.taffrail.broker.records.fetch.NearbyReplicas.Neighbour;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.model.LogFailure;
import java.util.Optional;

/**
 * Choice of the replica for one reader of a partition that another broker leads: this broker's
 * follower, else a follower in its rack, else the leader (P29). A Fetch slot and a Read both ask
 * here, and differ only in how they read what was chosen. Thread-safe.
 */
final class ReplicaChooser {
    /** Replica to read next. */
    sealed interface Choice {}

    /** This broker's follower. The leader must find the start before it is read (P28). */
    record OwnFollower(ReadableLog log) implements Choice {}

    /** The follower of another broker in this rack. */
    record RackFollower(Neighbour broker) implements Choice {}

    record Leader() implements Choice {}

    /** No replica may serve, because the client has forbidden forwarding. */
    record Refusal(LogFailure failure) implements Choice {}

    private final NearbyReplicas nearby;
    private final Elsewhere leader;
    private final Isolation isolation;
    private final boolean mayForward;
    private final boolean mayReadOwn;

    /** Creates the chooser for a request with these options. */
    ReplicaChooser(
            NearbyReplicas nearby,
            Elsewhere leader,
            Isolation isolation,
            Routing routing,
            boolean allowFollower) {
        this.nearby = nearby;
        this.leader = leader;
        this.isolation = isolation;
        this.mayForward = routing != Routing.ROUTING_DIRECT_ONLY;
        this.mayReadOwn = mayForward || allowFollower;
    }

    /** Returns the nearest replica that serves readers in this leader epoch. */
    Choice nearest(int leaderEpoch) {
        Optional<ReadableLog> own =
                mayReadOwn
                        ? nearby.own(leader.partition(), leaderEpoch, isolation)
                        : Optional.empty();
        return own.isPresent() ? new OwnFollower(own.get()) : nearestOfOthers();
    }

    /** Returns the nearest replica on another broker. */
    Choice nearestOfOthers() {
        Optional<Neighbour> neighbour =
                mayForward ? nearby.inRack(leader.partition()) : Optional.empty();
        return neighbour.isPresent() ? new RackFollower(neighbour.get()) : leaderOnly();
    }

    /**
     * Returns where a reader continues after a follower has failed. It is never another follower,
     * because only the leader's errors may reach a client (P28).
     */
    Choice leaderOnly() {
        return mayForward ? new Leader() : new Refusal(leader.notLeader());
    }

    boolean mayForward() {
        return mayForward;
    }
}
