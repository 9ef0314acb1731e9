// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicPartition;
import java.util.function.Consumer;
import java.util.function.Function;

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

    /** No leader was found, or it is unknown: UNKNOWN_TOPIC, LEADER_UNKNOWN or SHUTTING_DOWN. */
    record Failed(LogFailure failure) implements PartitionLookup {}

    /** Returns NOT_LEADER instead of another broker if the request must not be forwarded. */
    default PartitionLookup withForwarding(boolean mayForward) {
        return !mayForward && this instanceof Elsewhere elsewhere
                ? new Failed(elsewhere.notLeader())
                : this;
    }

    /** Returns the result of the function for this case. */
    default <R> R match(
            Function<Here, R> ifHere,
            Function<Elsewhere, R> ifElsewhere,
            Function<LogFailure, R> ifFailed) {
        if (this instanceof Here here) {
            return ifHere.apply(here);
        }
        return this instanceof Elsewhere elsewhere
                ? ifElsewhere.apply(elsewhere)
                : ifFailed.apply(((Failed) this).failure());
    }

    /** Returns the result for a request that is never forwarded: another leader is NOT_LEADER. */
    default <R> R matchHere(Function<Here, R> ifHere, Function<LogFailure, R> otherwise) {
        return match(ifHere, elsewhere -> otherwise.apply(elsewhere.notLeader()), otherwise);
    }

    /** Runs the action for this case. */
    default void handle(
            Consumer<Here> ifHere, Consumer<Elsewhere> ifElsewhere, Consumer<LogFailure> ifFailed) {
        if (this instanceof Here here) {
            ifHere.accept(here);
        } else if (this instanceof Elsewhere elsewhere) {
            ifElsewhere.accept(elsewhere);
        } else {
            ifFailed.accept(((Failed) this).failure());
        }
    }
}
