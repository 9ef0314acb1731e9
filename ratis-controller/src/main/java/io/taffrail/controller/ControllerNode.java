// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import io.grpc.BindableService;
import io.micrometer.core.instrument.MeterRegistry;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.api.v1.TransferControllerLeadershipRequest;
import io.taffrail.controller.membership.OwnIntroduction;
import io.taffrail.controller.membership.QuorumBootstrap;
import io.taffrail.controller.membership.QuorumFormation;
import io.taffrail.controller.membership.QuorumFormation.Stage;
import io.taffrail.controller.membership.QuorumReconfiguration;
import io.taffrail.controller.membership.QuorumRemovalCheck;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.membership.SuccessorClusterCheck;
import io.taffrail.controller.quorum.QuorumMember;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.controller.ratis.RaftDirectory;
import io.taffrail.controller.ratis.RaftMember;
import io.taffrail.controller.ratis.RaftStart;
import io.taffrail.controller.service.ControllerServices;
import io.taffrail.controller.service.PortProbe;
import io.taffrail.controller.service.QuorumChanges;
import io.taffrail.controller.service.QuorumGrpcService;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts, runs and stops the controller in this process. Its gRPC services start at once. Its
 * member of the controllers' Raft group starts as soon as that group has been formed. Thread-safe.
 */
public final class ControllerNode implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ControllerNode.class);
    private static final Duration PROBE_AT_MOST = Duration.ofMillis(300);
    private static final long HAND_OVER_SECONDS = 3;
    private static final long UPKEEP_MILLIS = 500;
    private static final int COMMIT_TIMEOUTS = 10; // twice Ratis's wait after lost contact

    private final ControllerSettings settings;
    private final ControllerEnvironment environment;
    private final ControllerThreads threads = new ControllerThreads();
    private final ControllerServices controller;
    private final OwnIntroduction own;
    private final RaftDirectory directory;
    private final QuorumBootstrap forming;
    private final QuorumChanges groupChanges;
    private final List<BindableService> services;
    private volatile Optional<ControllerMetrics> metrics = Optional.empty();
    private volatile Optional<Member> member = Optional.empty();
    private volatile boolean removed;
    private boolean closed; // guarded by this

    /** Running member of the group, with its periodic checks. */
    private record Member(QuorumFormation formation, RaftMember raft, QuorumMemberMonitor upkeep) {}

    private ControllerNode(ControllerSettings settings, ControllerEnvironment environment) {
        this.settings = settings;
        this.environment = environment;
        controller =
                new ControllerServices(
                        settings,
                        environment.clock(),
                        threads.executors(),
                        PortProbe.tcp(PROBE_AT_MOST),
                        environment.connections(),
                        TopicId::random,
                        environment.onDeath());
        own = new OwnIntroduction(settings);
        directory =
                new RaftDirectory(
                        settings.raftDirectory(),
                        new RaftPeerName(settings.nodeId(), settings.directoryId()));
        forming =
                new QuorumBootstrap(
                        settings,
                        own,
                        environment.connections(),
                        directory,
                        environment.clock(),
                        threads.starter(),
                        new WhenFormed());
        groupChanges =
                new QuorumChanges(
                        controller.quorum(),
                        this::changes,
                        environment.connections(),
                        PortProbe.tcp(PROBE_AT_MOST),
                        settings.nodeId());
        services = new ArrayList<>(controller.services());
        services.add(new QuorumGrpcService(own, controller.quorum(), groupChanges));
    }

    /**
     * Starts a controller on its folder. A controller that is listed alone forms its cluster at
     * once. With others, this continues in the background until all of them are reachable; see
     * {@link #notReadyReasons}. There may be no active controller yet when this method returns; see
     * {@link #active}.
     *
     * @throws ControllerStartException if its files are damaged, missing or belong to another
     *     controller, or if the port is in use
     */
    public static ControllerNode start(
            ControllerSettings settings, ControllerEnvironment environment)
            throws ControllerStartException {
        ControllerNode node = new ControllerNode(settings, environment);
        try {
            node.begin();
        } catch (ControllerStartException e) {
            node.close();
            throw e;
        }
        return node;
    }

    private void begin() throws ControllerStartException {
        Optional<QuorumFormation> found = directory.open();
        if (found.isPresent()) {
            own.wrote(found.get().group());
            begin(found.get());
        } else if (settings.peers().size() > 1) {
            forming.start();
        } else {
            startRaft(formAlone(), List.of());
        }
    }

    private void begin(QuorumFormation found) throws ControllerStartException {
        if (found.stage() == Stage.REMOVED) {
            stayOut(found.clusterId());
        } else if (directory.knowsMembers(found)) {
            startRaft(found, List.of());
        } else {
            forming.resume(found);
        }
    }

    private QuorumFormation formAlone() throws ControllerStartException {
        if (settings.clusterId().isPresent()) {
            throw new ControllerStartException(
                    "Raft's folder "
                            + settings.raftDirectory()
                            + " is missing. It contains this node's copy of the metadata of cluster"
                            + " "
                            + settings.clusterId().get()
                            + ". Restore the folder. To start as a new node instead, empty the"
                            + " data.dir");
        }
        QuorumFormation alone =
                QuorumFormation.of(own.get().name(), List.of(own.get().self()), FeatureLevel.MAX);
        try {
            directory.store(alone);
        } catch (IOException e) {
            throw new ControllerStartException(
                    "cannot store the formation of the cluster: " + e, e);
        }
        own.wrote(alone.group());
        return alone;
    }

    /**
     * Starts Raft. The formation is already stored, so the next start can continue after a crash at
     * any point here.
     */
    private void startRaft(QuorumFormation formation, List<QuorumVoter> known)
            throws ControllerStartException {
        try {
            environment.home().belongTo(formation.clusterId().toString());
        } catch (IOException e) {
            throw new ControllerStartException(e.getMessage(), e);
        }
        RaftMember raft =
                new RaftStart(
                                settings,
                                directory,
                                new QuorumEventRelay(
                                        controller.events(), this::storeLevel, this::leaveGroup),
                                environment.home())
                        .start(formation, known, environment.tls());
        QuorumRemovalCheck removal =
                new QuorumRemovalCheck(
                        formation.self(), raft.clusterId(), environment.connections(), raft::leave);
        QuorumMemberMonitor upkeep =
                new QuorumMemberMonitor(
                        raft,
                        removal,
                        new SuccessorClusterCheck(
                                raft.clusterId(), environment.connections(), environment.onDeath()),
                        environment.clock(),
                        threads.executors().probes(),
                        settings.electionTimeout().multipliedBy(COMMIT_TIMEOUTS),
                        this::showMembers);
        synchronized (this) {
            if (closed) {
                raft.close();
                return;
            }
            member = Optional.of(new Member(formation, raft, upkeep));
        }
        own.running(raft::configuration);
        controller.attach(raft, formation.featureLevel());
        if (raft.isMember()) {
            LOG.info(
                    "controller {} is running in cluster {} with the members {}",
                    formation.self(),
                    formation.clusterId(),
                    raft.configuration().members());
        } else {
            LOG.info(waiting());
        }
        var _ =
                threads.executors()
                        .loop()
                        .scheduleWithFixedDelay(
                                upkeep, UPKEEP_MILLIS, UPKEEP_MILLIS, TimeUnit.MILLISECONDS);
    }

    /** Receiver of the result of forming a group with others. */
    private final class WhenFormed implements QuorumBootstrap.Outcome {
        @Override
        public void ready(QuorumFormation formation, List<QuorumVoter> known) {
            try {
                startRaft(formation, known);
            } catch (ControllerStartException e) {
                environment.onDeath().accept(e.getMessage());
            } catch (RejectedExecutionException e) {
                LOG.debug("closed while Raft was started");
            }
        }

        @Override
        public void refused(String why) {
            environment.onDeath().accept(why);
        }
    }

    /**
     * Called when the cluster's feature level is known or has changed. Stores it on another thread,
     * because the caller must not block.
     */
    private void storeLevel(int featureLevel) {
        try {
            threads.starter()
                    .execute(() -> {
                        try {
                            environment.home().reached(featureLevel);
                        } catch (IOException e) {
                            LOG.warn(
                                    "cannot store the feature level {}; do not start an"
                                            + " older version on this node",
                                    featureLevel,
                                    e);
                        }
                    });
        } catch (RejectedExecutionException e) {
            LOG.debug("closed before the feature level was stored");
        }
    }

    /**
     * Called when the group has removed this controller. Other parts of this node continue to run.
     */
    private void leaveGroup() {
        try {
            threads.starter().execute(() -> member.ifPresent(this::leaveGroup));
        } catch (RejectedExecutionException e) {
            LOG.debug("closed while it was being removed from the group");
        }
    }

    /**
     * Stops Raft and stores that the group has removed this controller. Otherwise it would stand
     * for election again after each start.
     */
    private void leaveGroup(Member left) {
        stayOut(left.formation().clusterId());
        try {
            directory.store(left.formation().as(Stage.REMOVED));
        } catch (IOException e) {
            LOG.warn(
                    "cannot store that this controller was removed; it may stand for election again"
                            + " after a restart",
                    e);
        }
        left.raft().close();
    }

    private void stayOut(UUID clusterId) {
        removed = true;
        LOG.warn(
                "controller {} was removed from the controllers of cluster {}. It no longer votes,"
                        + " but the other parts of this node continue. Remove the role controller"
                        + " from the node's configuration. To add the controller again, empty the"
                        + " node's data.dir first",
                own.get().name(),
                clusterId);
    }

    private QuorumReconfiguration changes() {
        return member.orElseThrow().raft().changes();
    }

    /**
     * Returns the services for brokers and other controllers. The node serves them on its API port.
     */
    public List<BindableService> services() {
        return services;
    }

    /**
     * Returns the cluster's id, a UUID that never changes, or an empty string while there is no
     * cluster.
     */
    public String clusterId() {
        return controller.quorum().clusterId();
    }

    /** Returns whether this node is the active controller. */
    public boolean active() {
        return controller.active();
    }

    /** Calls {@link ControllerServices#describe}. */
    public DescribeQuorumResponse describe() {
        return controller.describe();
    }

    /** Calls {@link ControllerServices#onServerClosing}. */
    public void onServerClosing() {
        controller.onServerClosing();
    }

    /** Calls {@link ControllerServices#onServerStalled}. */
    public void onServerStalled() {
        controller.onServerStalled();
    }

    /** Returns the node id of the active controller, if it is known here. */
    public OptionalInt activeControllerId() {
        return controller.quorum().leaderNodeId();
    }

    /** Returns the newest metadata that was applied here. */
    public MetadataImage image() {
        return controller.quorum().state().image();
    }

    /**
     * Returns the conditions that are missing before this controller takes part, or an empty list
     * once it does. A leader that is lost later is no such condition; see {@link #isLeaderless}.
     */
    public List<String> notReadyReasons() {
        if (removed) {
            return List.of();
        }
        Optional<Member> running = member;
        if (running.isEmpty()) {
            return forming.missing();
        }
        RaftMember raft = running.get().raft();
        if (!raft.isMember()) {
            return List.of(waiting());
        }
        if (raft.excluded()) {
            return List.of();
        }
        return running.get().upkeep().caughtUp()
                ? List.of()
                : List.of(
                        "no active controller has reached this controller yet, or it is still"
                                + " reading their log");
    }

    /**
     * Returns whether no leader of the controllers has been known here for longer than an election
     * takes: 5 s, or 10 election timeouts if that is more.
     */
    public boolean isLeaderless() {
        return !removed && member.map(each -> each.upkeep().leaderless()).orElse(false);
    }

    private String waiting() {
        return String.format(
                "controller %s has not been added to cluster %s yet: run 'taffrail cluster"
                        + " replace-disk %3$d' if this disk replaces another one, otherwise"
                        + " 'taffrail cluster add-controller %3$d'",
                own.get().name(), clusterId(), settings.nodeId());
    }

    /** Registers gauges under {@code taffrail.controller}. */
    public void registerMetrics(MeterRegistry registry) {
        metrics =
                Optional.of(
                        new ControllerMetrics(registry, controller.quorum(), controller::active));
    }

    private void showMembers(List<QuorumMember> members) {
        metrics.ifPresent(each -> each.members(members));
    }

    /**
     * Makes another controller the active one before this one stops (P11). Otherwise the others
     * would need an election, and might learn of the last decisions only after it. Completes with
     * whether another one has taken over, and never fails.
     */
    public CompletableFuture<Boolean> handOver() {
        if (!active()) {
            return CompletableFuture.completedFuture(false);
        }
        return CompletableFuture.completedFuture(
                        TransferControllerLeadershipRequest.getDefaultInstance())
                .thenCompose(groupChanges::transfer)
                .handle((done, failure) -> failure == null || !active())
                .completeOnTimeout(false, HAND_OVER_SECONDS, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        synchronized (this) {
            closed = true;
        }
        forming.close();
        controller.close();
        threads.close();
        member.ifPresent(each -> each.raft().close());
    }
}
