// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.quorum;

import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.model.HostPort;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/**
 * Member of the group that replicates the controllers' log. Every member applies the same commands
 * in the same order. One of them at a time leads and accepts new commands. Thread-safe. No method
 * blocks until a majority answers.
 */
public interface Quorum {
    /** Returns the cluster's id, a UUID. */
    String clusterId();

    /** Returns the newest state that this member has applied. */
    ControllerState state();

    /** Returns the current term. It increases with every change of leader. */
    long term();

    /**
     * Returns the feature level that a build must support to hold this member's log. After a
     * migration, it is above the level of the cluster (P31).
     */
    default int format() {
        return state().image().featureLevel();
    }

    /** Returns whether this member leads and has applied everything that was committed before. */
    boolean isLeader();

    /** Returns the leader's node id, if this member knows it. */
    OptionalInt leaderNodeId();

    /** Returns the API address of a member's node, if this member knows it. */
    Optional<HostPort> apiAddress(int nodeId);

    /** Returns the API addresses of the voting members, by node id, as far as this member knows. */
    SortedMap<Integer, HostPort> apiAddresses();

    /** Returns the index up to which entries are committed, as far as this member knows. */
    long commitIndex();

    /** Returns the index of the last entry in this member's log. */
    long lastLogIndex();

    /** Returns the index of this member's newest snapshot. */
    OptionalLong snapshotIndex();

    /** Returns the number of voting members. */
    int memberCount();

    /**
     * Returns the members as this one sees them, itself first. Only the leader knows the others.
     */
    List<QuorumMember> members();

    /**
     * Appends a command to the log. Completes once it is committed and applied here. Fails with a
     * {@link NotActiveException} if this member does not lead or loses leadership meanwhile. In the
     * second case the command may still be committed later. Fails with a {@link
     * CommandTooLargeException} if the command is too large for every member.
     *
     * @param timeMs this node's clock, stored with the command
     */
    CompletableFuture<AppliedCommand> submit(MetadataCommand command, long timeMs);

    /**
     * Proves that this member leads. Completes once a majority has confirmed it after this call.
     * This shows that no other leader was elected before this call. Without a majority it may fail,
     * or never complete.
     *
     * @param timeMs this node's clock, needed if the proof is an entry in the log
     */
    default CompletableFuture<?> proveMajority(long timeMs) {
        return submit(new MetadataCommand.ProveMajority(), timeMs);
    }
}
