// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.taffrail.broker.coordinator.GroupTopic;
import io.taffrail.broker.state.directory.HostMachine;
import io.taffrail.broker.state.directory.StoppedDirectory;
import io.taffrail.controller.ControllerStartException;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.RecoveryDecision;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.controller.ratis.StoppedControllerState;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.model.Clock;
import io.taffrail.model.recovery.RecoveryRequest;
import io.taffrail.model.recovery.RecoveryReview;
import io.taffrail.model.recovery.SurvivingNodeReport;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/**
 * Rebuilds a cluster from its surviving nodes, by working on the data directory of one stopped node
 * (P24). Its steps are to report what the node has, to plan the recovery from all reports, and to
 * make the node part of the recovered cluster. The directory is locked until this object is closed,
 * and each exception has a message for the operator. Not thread-safe.
 */
public final class NodeRecovery implements Closeable {
    private final StoppedDirectory directory;
    private final Consumer<String> warnings;

    private NodeRecovery(StoppedDirectory directory, Consumer<String> warnings) {
        this.directory = directory;
        this.warnings = warnings;
    }

    /**
     * Opens a data directory.
     *
     * @param warnings receives the reason if the node's copy of the controllers' log cannot be used
     */
    public static NodeRecovery open(Path dataDirectory, Consumer<String> warnings)
            throws IOException {
        return new NodeRecovery(
                StoppedDirectory.open(new NioFileSystem(), dataDirectory, HostMachine.LOCAL),
                warnings);
    }

    /** Returns the report on this node. Changes no data. */
    public SurvivingNodeReport inspect() throws IOException {
        return report(controllerState());
    }

    private SurvivingNodeReport report(Optional<ControllerState> state) throws IOException {
        return directory.report(state.map(each -> each.image().version()), Clock.SYSTEM.wallMs());
    }

    private Optional<ControllerState> controllerState() {
        try {
            return StoppedControllerState.read(directory.raftDirectory(), self());
        } catch (ControllerStartException e) {
            warnings.accept(
                    "node "
                            + directory.nodeId()
                            + " takes part without its copy of the controllers' log: "
                            + e.getMessage());
            return Optional.empty();
        }
    }

    private RaftPeerName self() {
        return new RaftPeerName(directory.nodeId(), directory.directoryId());
    }

    /**
     * Returns the consequences of the recovery. Only the newest controller knows them. Changes no
     * data.
     */
    public RecoveryReview plan(RecoveryRequest request) throws IOException {
        if (!isFirstController(request)) {
            throw new IOException(
                    "%s belongs to node %d, but node %d has the newest copy of the controllers' log: run this command there"
                            .formatted(
                                    directory.path(),
                                    directory.nodeId(),
                                    request.newestController().nodeId()));
        }
        return decide(checkedState(request).orElseThrow(), request).review();
    }

    /** Returns whether this node becomes the only controller of the recovered cluster. */
    public boolean isFirstController(RecoveryRequest request) {
        return request.newestController().nodeId() == directory.nodeId();
    }

    /**
     * Makes this node a part of the recovered cluster. If it is one already, only finishes what a
     * crash has interrupted.
     */
    public void apply(RecoveryRequest request) throws IOException {
        requireOwner();
        UUID clusterId = request.newClusterId();
        if (!directory.clusterId().equals(clusterId.toString())) {
            Optional<ControllerState> first =
                    checkedState(request)
                            .filter(any -> isFirstController(request))
                            .map(old -> decide(old, request).state());
            directory.moveTo(
                    clusterId,
                    first.map(state ->
                            folder ->
                                    StoppedControllerState.write(
                                            folder, clusterId, self(), state)));
        }
        directory.replaceRaft(request.oldClusterId());
    }

    /**
     * Refuses root in the directory of another user, because the node could not write to the new
     * files.
     */
    private void requireOwner() throws IOException {
        String owner = Files.getOwner(directory.path().resolve("node.properties")).getName();
        if ("root".equals(System.getProperty("user.name")) && !owner.equals("root")) {
            throw new IOException(
                    "the files in %s belong to the user %s: run this command as that user. Nothing was changed"
                            .formatted(directory.path(), owner));
        }
    }

    /**
     * Checks that the directory is still as its report shows it, and returns its controller's
     * state.
     */
    private Optional<ControllerState> checkedState(RecoveryRequest request) throws IOException {
        if (!directory.clusterId().equals(request.oldClusterId())) {
            throw refusal(
                    "belongs to cluster %s, but the reports are of cluster %s"
                            .formatted(directory.clusterId(), request.oldClusterId()));
        }
        SurvivingNodeReport reported =
                request.node(directory.nodeId())
                        .filter(each -> each.directoryId().equals(directory.directoryId()))
                        .orElseThrow(() ->
                                refusal(
                                        "of node "
                                                + directory.nodeId()
                                                + " has no report among these. Add its report, and plan again"));
        Optional<ControllerState> state = controllerState();
        if (!report(state).showsSameAs(reported)) {
            throw refusal(
                    "has changed since its report. Keep the node stopped, inspect it again, and plan again");
        }
        return state;
    }

    private IOException refusal(String why) {
        return new IOException(directory.path() + " " + why + ". Nothing was changed");
    }

    private static RecoveryDecision.Result decide(ControllerState old, RecoveryRequest request) {
        return RecoveryDecision.decide(
                old,
                request,
                new RecoveryDecision.GroupsTopic(GroupTopic.PARTITIONS, GroupTopic.CONFIGS));
    }

    @Override
    public void close() throws IOException {
        directory.close();
    }
}
