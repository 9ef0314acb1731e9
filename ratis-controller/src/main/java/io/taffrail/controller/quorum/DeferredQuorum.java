// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.quorum;

import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Stands in for this node's {@link Quorum} member, which is attached later, because the
 * controller's services are reachable before the quorum is formed. While the member is missing,
 * this object does not lead and has an empty state.
 */
public final class DeferredQuorum implements Quorum {
    private volatile Optional<Quorum> member = Optional.empty();

    /** Sets the member once it has started. */
    public void attach(Quorum started) {
        member = Optional.of(started);
    }

    /** Removes the member. Everything is then as before {@link #attach}. */
    public void detach() {
        member = Optional.empty();
    }

    /** Returns whether there is a member. */
    public boolean attached() {
        return member.isPresent();
    }

    /** Returns the cluster's id, or an empty string while the member is missing. */
    @Override
    public String clusterId() {
        return member.map(Quorum::clusterId).orElse("");
    }

    @Override
    public ControllerState state() {
        return member.map(Quorum::state).orElse(ControllerState.EMPTY);
    }

    @Override
    public long term() {
        return member.map(Quorum::term).orElse(0L);
    }

    @Override
    public int format() {
        return member.map(Quorum::format).orElse(FeatureLevel.MIN);
    }

    @Override
    public boolean isLeader() {
        return member.map(Quorum::isLeader).orElse(false);
    }

    @Override
    public OptionalInt leaderNodeId() {
        return member.map(Quorum::leaderNodeId).orElse(OptionalInt.empty());
    }

    @Override
    public Optional<HostPort> apiAddress(int nodeId) {
        return member.flatMap(each -> each.apiAddress(nodeId));
    }

    @Override
    public SortedMap<Integer, HostPort> apiAddresses() {
        return member.map(Quorum::apiAddresses).orElseGet(TreeMap::new);
    }

    @Override
    public long commitIndex() {
        return member.map(Quorum::commitIndex).orElse(-1L);
    }

    @Override
    public long lastLogIndex() {
        return member.map(Quorum::lastLogIndex).orElse(-1L);
    }

    @Override
    public OptionalLong snapshotIndex() {
        return member.map(Quorum::snapshotIndex).orElse(OptionalLong.empty());
    }

    @Override
    public int memberCount() {
        return member.map(Quorum::memberCount).orElse(0);
    }

    @Override
    public List<QuorumMember> members() {
        return member.map(Quorum::members).orElse(List.of());
    }

    @Override
    public CompletableFuture<AppliedCommand> submit(MetadataCommand command, long timeMs) {
        return member.map(each -> each.submit(command, timeMs))
                .orElseGet(() -> CompletableFuture.failedFuture(notFormed()));
    }

    @Override
    public CompletableFuture<?> proveMajority(long timeMs) {
        return member.<CompletableFuture<?>>map(each -> each.proveMajority(timeMs))
                .orElseGet(() -> CompletableFuture.failedFuture(notFormed()));
    }

    private static NotActiveException notFormed() {
        return new NotActiveException("the controllers' group is not formed yet");
    }
}
