// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.ControllerPeer;
import io.taffrail.controller.ControllerSettings;
import io.taffrail.controller.decide.MetadataCommand.NodeSoftware;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.cluster.FeatureLevel;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Keeps this controller's {@link ControllerIntroduction} up to date, for other controllers that ask
 * for it. Thread-safe.
 */
public final class OwnIntroduction {
    private final QuorumVoter self;
    private final List<String> controllers;
    private final NodeSoftware software;
    private Optional<FormedQuorum> written = Optional.empty();
    private Optional<Supplier<QuorumConfiguration>> configuration = Optional.empty();

    public OwnIntroduction(ControllerSettings settings) {
        RaftPeerName name = new RaftPeerName(settings.nodeId(), settings.directoryId());
        ControllerPeer listed = settings.self();
        self = new QuorumVoter(name, listed.raftAddress(), listed.apiAddress());
        controllers = settings.peers().stream().map(ControllerPeer::toString).toList();
        software =
                new NodeSoftware(settings.nodeId(), FeatureLevel.MAX, settings.softwareVersion());
    }

    public synchronized ControllerIntroduction get() {
        return new ControllerIntroduction(
                self,
                controllers,
                written,
                configuration.isPresent(),
                configuration.map(Supplier::get).orElse(QuorumConfiguration.NONE),
                software);
    }

    /** Sets the group that this controller has stored. */
    public synchronized void wrote(FormedQuorum group) {
        written = Optional.of(group);
    }

    /**
     * Called when Raft runs here.
     *
     * @param newest returns the newest configuration in Raft's log
     */
    public synchronized void running(Supplier<QuorumConfiguration> newest) {
        configuration = Optional.of(newest);
    }
}
