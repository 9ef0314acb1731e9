// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.BindableService;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.DescribeQuorumResponse;
import io.taffrail.controller.ControllerSettings;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.membership.PeerConnections;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.controller.quorum.DeferredQuorum;
import io.taffrail.controller.quorum.Quorum;
import io.taffrail.controller.quorum.QuorumEvents;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataChange;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Assembles a controller's gRPC services and the periodic duties of the active controller, and
 * passes Raft's events on to them. They are created before this node's member of the Raft group.
 * Pass {@link #events} to the member, and then the member to {@link #attach}.
 */
public final class ControllerServices implements AutoCloseable {
    private static final Logger log = LoggerFactory.getLogger(ControllerServices.class);
    private static final long TICK_MILLIS = 50;

    private final Clock clock;
    private final ControllerExecutors executors;
    private final Consumer<String> onDeath;
    private final DeferredQuorum quorum = new DeferredQuorum();
    private final MetadataFeed feed;
    private final BrokerSessionHandler sessions;
    private final ActiveControllerTasks duties;
    private final ClusterMaintenance upkeep;
    private final QuorumReport report;
    private final List<BindableService> services;

    /**
     * Creates the services, but starts nothing yet.
     *
     * @param clock clock for liveness and for the time in commands
     * @param probe distinguishes a broker's process that is gone from a silent one (P6)
     * @param connections connections to the other nodes
     * @param topicIds source of random topic ids
     * @param onDeath called once if the member cannot continue
     */
    public ControllerServices(
            ControllerSettings settings,
            Clock clock,
            ControllerExecutors executors,
            PortProbe probe,
            PeerConnections connections,
            Supplier<TopicId> topicIds,
            Consumer<String> onDeath) {
        this.clock = clock;
        this.executors = executors;
        this.onDeath = onDeath;
        this.feed = new MetadataFeed(quorum::clusterId, clock, executors.feed());
        CommandProposer proposer = new Log();
        BrokerLivenessTracker brokers =
                new BrokerLivenessTracker(settings.sessionTimeout(), settings.shortGrace());
        ReplicaAdmission admission =
                new ReplicaAdmission(
                        proposer,
                        settings.nodeId(),
                        settings.replicaLimits(),
                        brokers.limits(),
                        executors.probes());
        this.sessions =
                new BrokerSessionHandler(
                        quorum::clusterId,
                        proposer,
                        clock,
                        brokers,
                        executors.loop(),
                        executors.probes(),
                        probe,
                        settings.replaceLostDisks());
        this.report = new QuorumReport(quorum, settings.nodeId());
        this.upkeep = new ClusterMaintenance(proposer, admission, SizeSource.over(connections));
        this.duties =
                new ActiveControllerTasks(
                        quorum, proposer, sessions, upkeep, settings.topicDefaults(), clock);
        this.services =
                List.of(
                        new ControllerGrpcService(
                                proposer,
                                admission,
                                new AdminChangeResponses(upkeep),
                                new AssignmentPlans(executors.probes()),
                                sessions,
                                new TopicRequests(
                                        settings.defaultPartitions(),
                                        settings.defaultReplicationFactor(),
                                        topicIds),
                                () -> withProblems(report.describe()),
                                new SoftwareSurvey(quorum::members, connections),
                                clock),
                        feed);
    }

    /**
     * Returns the receiver of the member's events. It may be used before the member is attached.
     */
    public QuorumEvents events() {
        return new Events();
    }

    /**
     * Attaches the member. Called once. Starts the duties if the member leads.
     *
     * @param firstFeatureLevel feature level of the cluster if it is new
     */
    public void attach(Quorum member, int firstFeatureLevel) {
        duties.setFirstFeatureLevel(firstFeatureLevel);
        quorum.attach(member);
        execute(this::beginIfLeader);
        var _ =
                executors
                        .loop()
                        .scheduleWithFixedDelay(
                                this::tick, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private void beginIfLeader() {
        if (quorum.isLeader()) {
            duties.begin();
        }
    }

    /**
     * Starts the duties, unless no member is attached yet. In that case {@link #attach} starts
     * them.
     */
    private void begin() {
        if (quorum.attached()) {
            duties.begin();
        }
    }

    private void execute(Runnable task) {
        try {
            executors.loop().execute(task);
        } catch (RejectedExecutionException e) {
            log.debug("the controller is closed: ignoring an event of the quorum");
        }
    }

    private void tick() {
        try {
            duties.tick();
            feed.pumpSoon();
        } catch (RuntimeException | Error e) { // else the executor stops the timer for good
            log.error("a task of the controller's timer failed; the timer continues", e);
        }
    }

    /** Called while the server of the services delays requests, heartbeats among them (P6). */
    public void onServerStalled() {
        sessions.run(sessions::excuseAll);
    }

    /** Called before the server of the services closes for good. */
    public void onServerClosing() {
        sessions.onServerClosing();
    }

    /** Returns the services. The node serves them on its API port. */
    public List<BindableService> services() {
        return services;
    }

    /** Returns whether this node is the active controller and has started its duties. */
    public boolean active() {
        return duties.active();
    }

    /** Returns the group and its problems without using the disk. Any thread. */
    public DescribeQuorumResponse describe() {
        return withProblems(report.fromMemory());
    }

    private DescribeQuorumResponse withProblems(DescribeQuorumResponse group) {
        return group.toBuilder()
                .addAllSharedNodeIds(sessions.checks().sharedNodeIds())
                .addAllMissingDiskBrokerIds(sessions.checks().missingDiskBrokerIds())
                .addAllStuckDecommissions(upkeep.stuckDrains())
                .addAllStuckGrowth(upkeep.stuckGrowth().stream().toList())
                .build();
    }

    /** Returns the member. Its state is empty until one is attached. */
    public Quorum quorum() {
        return quorum;
    }

    /** Ends all streams. The owner of the executors has to stop them after this. */
    @Override
    public void close() {
        LogFailure stopping =
                LogFailure.of(LogError.SHUTTING_DOWN, "this controller is shutting down");
        feed.endAll(StatusTranslator.toException(stopping));
        execute(duties::end);
    }

    /** The controllers' log. It adds this node's time to each command. */
    private final class Log implements CommandProposer {
        @Override
        public ControllerState state() {
            return quorum.state();
        }

        @Override
        public boolean active() {
            return duties.active();
        }

        @Override
        public OptionalInt activeControllerId() {
            return quorum.leaderNodeId();
        }

        @Override
        public Optional<HostPort> apiAddress(int controllerId) {
            return quorum.apiAddress(controllerId);
        }

        @Override
        public SortedMap<Integer, HostPort> controllers() {
            return quorum.apiAddresses();
        }

        @Override
        public long term() {
            return quorum.term();
        }

        @Override
        public int format() {
            return quorum.format();
        }

        @Override
        public CompletableFuture<AppliedCommand> propose(MetadataCommand command) {
            return quorum.submit(command, clock.wallMs());
        }
    }

    /** Receiver of the member's events, which may come before the member is attached. */
    private final class Events implements QuorumEvents {
        @Override
        public void applied(List<MetadataChange> changes, ControllerState after) {
            feed.applied(changes, after);
        }

        @Override
        public void replaced(ControllerState state) {
            feed.replaced(state);
        }

        @Override
        public void leaderReady() {
            execute(ControllerServices.this::begin);
        }

        @Override
        public void notLeader() {
            execute(duties::end);
        }

        @Override
        public void removed() {
            quorum.detach();
            feed.endAll(ControllerCallErrors.notController(quorum));
            execute(duties::end);
        }

        @Override
        public void died(String why) {
            onDeath.accept(why);
        }
    }
}
