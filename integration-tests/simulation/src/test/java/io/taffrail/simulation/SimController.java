// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation;

import io.grpc.BindableService;
import io.grpc.ServerInterceptors;
import io.grpc.ServerServiceDefinition;
import io.taffrail.controller.ControllerPeer;
import io.taffrail.controller.ControllerSettings;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.service.ControllerExecutors;
import io.taffrail.controller.service.ControllerServices;
import io.taffrail.controller.service.PortProbe;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.ReplicaLimits;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.recovery.SurvivingNodeReport;
import io.taffrail.simulation.planted.PlantedBug;
import io.taffrail.simulation.planted.SwallowedReports;
import io.taffrail.simulation.raft.SimRaft;
import io.taffrail.simulation.raft.SimRaftDisk;
import io.taffrail.simulation.raft.SimRaftMember;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedProcess;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/** Controller services on a member of the simulated Raft group. Its disk loses nothing. */
public final class SimController extends SimNode {
    private static final Duration SESSION_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration SHORT_GRACE = Duration.ofMillis(500);

    private final SimRaft raft;
    private final PlantedBug bug;
    private final DirectoryId directoryId;
    private SimRaftDisk disk = new SimRaftDisk();
    private final ControllerSettings settings;
    private Optional<ControllerServices> services = Optional.empty();
    private Optional<ControllerState> lastState = Optional.empty();

    SimController(SimWorld world, SimRaft raft, int id, PlantedBug bug) {
        super(world, id);
        this.raft = raft;
        this.bug = bug;
        this.directoryId = new DirectoryId(world.newId());
        this.settings = settings();
        raft.addVoter(host(), directoryId);
    }

    private ControllerSettings settings() {
        HostPort unused = new HostPort("127.0.0.1", 0);
        return new ControllerSettings(
                id(),
                directoryId,
                Optional.empty(),
                Path.of("/raft"),
                unused,
                List.of(new ControllerPeer(id(), unused, host().address())),
                SESSION_TIMEOUT,
                TopicDefaults.BUILT_IN,
                1,
                0,
                SESSION_TIMEOUT,
                SHORT_GRACE,
                Long.MAX_VALUE,
                true, // no operator is there to report a replaced disk
                ReplicaLimits.fitting(768 << 20, 256 << 20),
                "simulated");
    }

    @Override
    void run(SimulatedProcess started) {
        PortProbe probe = address -> world().network().isRefused(host(), address);
        ControllerServices made =
                new ControllerServices(
                        settings,
                        clock(),
                        new ControllerExecutors(
                                started.executor("controller"),
                                started.executor("metadata-feed"),
                                started.executor("probe")),
                        probe,
                        world().network().channelsOf(host(), started)::open,
                        this::newTopicId,
                        why -> world().failed(toString(), new IllegalStateException(why)));
        host().listen(
                        started,
                        made.services().stream()
                                .map(BindableService::bindService)
                                .map(this::plant)
                                .toList());
        made.attach(
                new SimRaftMember(raft, id(), disk, world().scheduler(), started, made.events()),
                FeatureLevel.MAX);
        services = Optional.of(made);
    }

    private ServerServiceDefinition plant(ServerServiceDefinition service) {
        return bug == PlantedBug.TORN_TAIL_TAKEN_FOR_HARMLESS
                ? ServerInterceptors.intercept(service, new SwallowedReports())
                : service;
    }

    /** Replaces its log by the first state of another cluster, while the process is down. */
    void beginWith(ControllerState first) {
        disk = SimRaftDisk.with(first);
        lastState = Optional.empty();
    }

    /** Returns the report for a recovery, as if its log ended with {@code known}. */
    public SurvivingNodeReport report(String clusterId, MetadataImage known) {
        return new SurvivingNodeReport(
                clusterId,
                id(),
                directoryId,
                known.featureLevel(),
                clock().wallMs(),
                Optional.of(known.version()),
                OptionalLong.empty(),
                MetadataVersion.NONE,
                List.of());
    }

    /** Appends a command to the log of the active controller. */
    public CompletableFuture<?> submit(MetadataCommand command) {
        return services.orElseThrow().quorum().submit(command, clock().wallMs());
    }

    private TopicId newTopicId() {
        UUID id = world().newId();
        return new TopicId(id.getMostSignificantBits(), id.getLeastSignificantBits());
    }

    @Override
    void ended() {
        lastState = state();
        services = Optional.empty();
    }

    @Override
    void lostPower(PowerCut kind) {
        ended();
    }

    /** Returns whether this controller believes that it is the active one. */
    public boolean active() {
        return services.filter(each -> isUp() && each.active()).isPresent();
    }

    /**
     * Returns the state that it has applied, also if it has ended since. Empty before its first
     * start.
     */
    public Optional<ControllerState> state() {
        return services.map(each -> each.quorum().state()).or(() -> lastState);
    }

    @Override
    public String toString() {
        return "controller " + id();
    }
}
