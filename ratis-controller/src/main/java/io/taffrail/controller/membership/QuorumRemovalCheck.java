// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Asks the other controllers whether the quorum has removed this member. Raft's leader reports a
 * removal only to a member that stands for election. A member that stopped during its removal never
 * does so after a restart, and one that was down for all of it may not know the present leader.
 * Without this check it would wait forever for a leader that sends it nothing.
 */
public final class QuorumRemovalCheck {
    private static final Duration PATIENCE = Duration.ofSeconds(1);

    private final RaftPeerName self;
    private final String clusterId;
    private final PeerConnections connections;
    private final Runnable onRemoved;
    private boolean asking; // guarded by this

    /**
     * @param onRemoved called on any thread, possibly more than once
     */
    public QuorumRemovalCheck(
            RaftPeerName self, String clusterId, PeerConnections connections, Runnable onRemoved) {
        this.self = self;
        this.clusterId = clusterId;
        this.connections = connections;
        this.onRemoved = onRemoved;
    }

    /**
     * Asks the other members, unless it still waits for earlier answers.
     *
     * @param witnesses number of them that must continue without this member
     */
    public synchronized void look(
            QuorumConfiguration known, Collection<HostPort> others, int witnesses) {
        if (asking) {
            return;
        }
        asking = true;
        AtomicInteger missing = new AtomicInteger(witnesses);
        CompletableFuture<?>[] answers =
                others.stream()
                        .map(other -> ask(other, known, missing))
                        .toArray(CompletableFuture<?>[]::new);
        var _ = CompletableFuture.allOf(answers).whenComplete((all, never) -> answered());
    }

    private CompletableFuture<Void> ask(
            HostPort address, QuorumConfiguration known, AtomicInteger missing) {
        return IntroductionClient.askOnce(connections, address, PATIENCE)
                .handle((answer, unreachable) -> {
                    if (answer != null
                            && isOfThisCluster(answer)
                            && answer.configuration().provesRemoval(self, known)
                            && missing.decrementAndGet() == 0) {
                        onRemoved.run();
                    }
                    return null;
                });
    }

    private boolean isOfThisCluster(ControllerIntroduction other) {
        return other.written()
                .filter(group -> group.clusterId().toString().equals(clusterId))
                .isPresent();
    }

    private synchronized void answered() {
        asking = false;
    }
}
