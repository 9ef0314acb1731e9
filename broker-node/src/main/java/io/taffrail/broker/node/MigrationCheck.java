// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import com.google.common.util.concurrent.Futures;
import io.grpc.BindableService;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.internal.v1.CheckMigrationRequest;
import io.taffrail.api.internal.v1.CheckMigrationResponse;
import io.taffrail.api.internal.v1.SoftwareServiceGrpc;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.node.config.NodeRole;
import io.taffrail.broker.state.directory.UnmigratedDirectory;
import io.taffrail.controller.ControllerStartException;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.controller.ratis.StoppedControllerState;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.Future;

/**
 * Check that a node whose data still needs the migration does not start beside older nodes (P31).
 * It runs on the starting thread before the data directory is opened, so a refused node can go back
 * to its former version. The active controller repeats it just before it migrates.
 *
 * <p>A node that does not answer counts as stopped, because it may be gone for good. That is safe:
 * if it returns with an older build, it gets no entries of the controllers' log, and cannot
 * register.
 */
final class MigrationCheck {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    private final NodeConfig config;
    private final NodeEnvironment environment;

    MigrationCheck(NodeConfig config, NodeEnvironment environment) {
        this.config = config;
        this.environment = environment;
    }

    /** Returns the service that answers the checks of other nodes. */
    static BindableService service() {
        return new SoftwareServiceGrpc.SoftwareServiceImplBase() {
            @Override
            public void checkMigration(
                    CheckMigrationRequest request,
                    StreamObserver<CheckMigrationResponse> response) {
                response.onNext(CheckMigrationResponse.getDefaultInstance());
                response.onCompleted();
            }
        };
    }

    /**
     * Refuses the start if the data needs the migration and an older node runs. Changes no content,
     * but closes the name of a Raft segment that a power cut has left open, as every start does.
     */
    void run() throws IOException, ControllerStartException, NodeStartException {
        Optional<UnmigratedDirectory> found =
                UnmigratedDirectory.find(environment.files(), config.storage().dataDirectory());
        if (found.isEmpty() || found.get().nodeId() != config.nodeId()) {
            return; // opening the directory reports a wrong node id
        }
        Optional<String> obstacle = obstacle(storedImage(found.get()));
        if (obstacle.isPresent()) {
            throw new NodeStartException(
                    "the data in %s has feature level %d, and was not changed: %s. If the cluster has been finalized while this node was down, start the node once with version 1.1"
                            .formatted(
                                    found.get().path(),
                                    found.get().featureLevel(),
                                    obstacle.get()));
        }
    }

    private MetadataImage storedImage(UnmigratedDirectory directory)
            throws ControllerStartException {
        if (!config.has(NodeRole.CONTROLLER)) {
            return MetadataImage.EMPTY;
        }
        RaftPeerName self = new RaftPeerName(config.nodeId(), directory.directoryId());
        return StoppedControllerState.read(directory.raftDirectory(), self)
                .map(ControllerState::image)
                .orElse(MetadataImage.EMPTY);
    }

    /** Asks the listed controllers and the brokers of an image, and names those that are older. */
    Optional<String> obstacle(MetadataImage image) {
        SortedMap<Integer, HostPort> nodes = new TreeMap<>();
        for (BrokerEntry broker : image.brokers()) {
            broker.apiAddress().ifPresent(api -> nodes.put(broker.brokerId(), api));
        }
        config.controllers().forEach(controller -> nodes.put(controller.id(), controller.api()));
        nodes.remove(config.nodeId());
        List<String> older = olderAmong(nodes);
        if (older.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                "these nodes still run an older version: %s. This node's former version can start again. %s"
                        .formatted(String.join(", ", older), FeatureLevel.MIGRATION_STEPS));
    }

    /** Asks all nodes at once, and describes those that answer as older builds do. */
    private List<String> olderAmong(SortedMap<Integer, HostPort> nodes) {
        List<ManagedChannel> channels = new ArrayList<>();
        Map<String, Future<?>> answers = new LinkedHashMap<>();
        try {
            for (Map.Entry<Integer, HostPort> node : nodes.entrySet()) {
                ManagedChannel channel = environment.connections().open(node.getValue());
                channels.add(channel);
                answers.put(
                        "node " + node.getKey() + " at " + node.getValue(),
                        SoftwareServiceGrpc.newFutureStub(channel)
                                .withDeadlineAfter(PATIENCE)
                                .checkMigration(CheckMigrationRequest.getDefaultInstance()));
            }
            return answers.keySet().stream().filter(node -> isOlder(answers.get(node))).toList();
        } finally {
            channels.forEach(ManagedChannel::shutdownNow);
        }
    }

    private static boolean isOlder(Future<?> answer) {
        try {
            Futures.getUnchecked(answer);
            return false;
        } catch (RuntimeException e) {
            return Status.fromThrowable(e).getCode() == Status.Code.UNIMPLEMENTED;
        }
    }
}
