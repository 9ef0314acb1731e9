// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.model.HostPort;
import io.taffrail.model.recovery.ClusterLineage;
import java.time.Duration;
import java.util.Collection;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Asks the other controllers whether an operator has recovered the cluster without this one (P24).
 * Controllers that were given up as lost may come back, and be a majority of the former quorum.
 * They must not serve clients beside the recovered cluster. Used by one thread.
 */
public final class SuccessorClusterCheck {
    private static final Duration PATIENCE = Duration.ofSeconds(1);
    private static final long ASK_EVERY = Duration.ofSeconds(2).toNanos();

    private final String clusterId;
    private final PeerConnections connections;
    private final Consumer<String> onSucceeded;
    private OptionalLong askedAt = OptionalLong.empty();

    /**
     * @param onSucceeded receives the reason why this node must stop; on any thread, possibly more
     *     than once
     */
    public SuccessorClusterCheck(
            String clusterId, PeerConnections connections, Consumer<String> onSucceeded) {
        this.clusterId = clusterId;
        this.connections = connections;
        this.onSucceeded = onSucceeded;
    }

    /** Asks other members for their cluster, unless the last question is recent. */
    public void look(Collection<HostPort> others, long nowNanos) {
        if (others.isEmpty()
                || (askedAt.isPresent() && nowNanos - askedAt.getAsLong() < ASK_EVERY)) {
            return;
        }
        askedAt = OptionalLong.of(nowNanos);
        for (HostPort address : others) {
            // A member that does not answer proves nothing.
            var _ =
                    IntroductionClient.askOnce(connections, address, PATIENCE)
                            .thenAccept(this::judge);
        }
    }

    private void judge(ControllerIntroduction other) {
        other.written()
                .map(FormedQuorum::clusterId)
                .filter(theirs -> ClusterLineage.succeeds(theirs, clusterId))
                .ifPresent(theirs ->
                        onSucceeded.accept(
                                String.format(
                                        "cluster %s was recovered without this node: controller %d now belongs to its successor, cluster %s."
                                                + " To join that cluster, move this node's data.dir aside and start the node with an empty one",
                                        clusterId, other.name().nodeId(), theirs)));
    }
}
