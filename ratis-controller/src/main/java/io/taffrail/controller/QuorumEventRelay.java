// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.quorum.QuorumEvents;
import io.taffrail.model.cluster.MetadataChange;
import java.util.List;
import java.util.function.IntConsumer;

/**
 * Passes the events of this node's quorum member on to the controller's services. It also reports
 * the member's removal and the cluster's feature level to the node.
 */
record QuorumEventRelay(QuorumEvents services, IntConsumer onFeatureLevel, Runnable onRemoved)
        implements QuorumEvents {
    @Override
    public void applied(List<MetadataChange> changes, ControllerState after) {
        services.applied(changes, after);
        for (MetadataChange change : changes) {
            if (change instanceof MetadataChange.FeatureLevelChanged changed) {
                onFeatureLevel.accept(changed.featureLevel());
            }
        }
    }

    @Override
    public void replaced(ControllerState state) {
        services.replaced(state);
        onFeatureLevel.accept(state.image().featureLevel());
    }

    @Override
    public void leaderReady() {
        services.leaderReady();
    }

    @Override
    public void notLeader() {
        services.notLeader();
    }

    @Override
    public void removed() {
        services.removed();
        onRemoved.run();
    }

    @Override
    public void died(String why) {
        services.died(why);
    }
}
