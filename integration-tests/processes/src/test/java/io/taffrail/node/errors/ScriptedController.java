// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.errors;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.ChangeQuorumRequest;
import io.taffrail.api.internal.v1.ChangeQuorumResponse;
import io.taffrail.api.internal.v1.ControllerServiceGrpc.ControllerServiceImplBase;
import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.api.internal.v1.SessionRequest;
import io.taffrail.api.internal.v1.SessionResponse;
import io.taffrail.controller.ControllerPeer;
import io.taffrail.controller.ControllerSettings;
import io.taffrail.controller.decide.CommandResult;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.membership.OwnIntroduction;
import io.taffrail.controller.membership.QuorumReconfiguration;
import io.taffrail.controller.membership.QuorumVoter;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.controller.quorum.Quorum;
import io.taffrail.controller.quorum.QuorumMember;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.controller.service.ControllerExecutors;
import io.taffrail.controller.service.ControllerServices;
import io.taffrail.controller.service.QuorumChanges;
import io.taffrail.controller.service.QuorumGrpcService;
import io.taffrail.model.HostPort;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.ReplicaLimits;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.StreamStub;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/**
 * Real services and decisions of the active controller, node 1, above a log in memory and members
 * that the test describes. It has states that real nodes would need many seconds to reach. Its
 * clock stands still, so it fences no broker. Thread-safe.
 */
final class ScriptedController implements Quorum, QuorumReconfiguration, AutoCloseable {
    static final String CLUSTER_ID = new UUID(0xc, 1).toString();
    static final int MAX_BROKER_REPLICAS = 40;
    static final long COMMITTED = 1_000;

    private static final long TERM = 1;
    private static final long DEADLINE_S = 60;

    private final ScheduledExecutorService loop = Executors.newSingleThreadScheduledExecutor();
    private final List<QuorumMember> members = new CopyOnWriteArrayList<>();
    private final AtomicLong topicIds = new AtomicLong();
    private final ControllerServices services;
    private final QuorumGrpcService quorumService;
    private ControllerState state = ControllerState.EMPTY; // guarded by this
    private Optional<Exception> submitFailure = Optional.empty(); // guarded by this
    private volatile CompletableFuture<Void> groupChange = CompletableFuture.completedFuture(null);

    private ScriptedController() {
        ControllerSettings settings = settings();
        members.add(member(1, COMMITTED, OptionalLong.empty()));
        services =
                new ControllerServices(
                        settings,
                        new SimulatedClock(),
                        new ControllerExecutors(loop, loop, loop),
                        address -> false,
                        ScriptedController::connect,
                        () -> new TopicId(7, topicIds.incrementAndGet()),
                        why -> {});
        quorumService =
                new QuorumGrpcService(
                        new OwnIntroduction(settings),
                        this,
                        new QuorumChanges(
                                this,
                                () -> this,
                                ScriptedController::connect,
                                address -> false,
                                1));
    }

    /** Starts the only controller of a new cluster. */
    static ScriptedController start(int featureLevel) {
        ScriptedController controller = new ScriptedController();
        controller.services.attach(controller, featureLevel);
        CompletableFuture.runAsync(() -> {}, controller.loop).join(); // its duties have begun
        return controller;
    }

    private static ControllerSettings settings() {
        Duration second = Duration.ofSeconds(1);
        return new ControllerSettings(
                1,
                name(1).directoryId(),
                Optional.of(CLUSTER_ID),
                Path.of("unused"),
                address(1),
                List.of(new ControllerPeer(1, address(1), address(1))),
                second,
                TopicDefaults.BUILT_IN,
                1,
                1,
                second,
                second,
                1,
                false,
                new ReplicaLimits(MAX_BROKER_REPLICAS, 1_000),
                "test");
    }

    private static ManagedChannel connect(HostPort address) {
        return Grpc.newChannelBuilderForAddress(
                        address.host(), address.port(), InsecureChannelCredentials.create())
                .build();
    }

    static RaftPeerName name(int nodeId) {
        return new RaftPeerName(nodeId, new DirectoryId(new UUID(0xd, nodeId)));
    }

    /** Returns the address of a member. No test connects to it. */
    static HostPort address(int nodeId) {
        return new HostPort("controller-" + nodeId, 9650);
    }

    /** Returns a member without a known API address, so it answers no question. */
    private static QuorumMember member(int nodeId, long matchIndex, OptionalLong sinceContactMs) {
        return new QuorumMember(name(nodeId), "", "", true, matchIndex, sinceContactMs);
    }

    void addFollower(int nodeId, long matchIndex, long sinceContactMs) {
        members.add(member(nodeId, matchIndex, OptionalLong.of(sinceContactMs)));
    }

    synchronized void failSubmits(Exception why) {
        submitFailure = Optional.of(why);
    }

    void failGroupChanges(Exception why) {
        groupChange = CompletableFuture.failedFuture(why);
    }

    /** Opens the session of a broker, which stays fenced because it sends no heartbeat. */
    void openSession(RegisterBroker registration) {
        CompletableFuture<SessionResponse> registered = new CompletableFuture<>();
        controllerService()
                .session(completing(registered))
                .onNext(SessionRequest.newBuilder().setRegister(registration).build());
        var _ = registered.orTimeout(DEADLINE_S, TimeUnit.SECONDS).join();
    }

    /** Returns the response to a change, or throws its refusal. */
    AdministerResponse administer(AdministerRequest.Builder request) {
        return call(responses -> controllerService().administer(request.build(), responses));
    }

    /** Returns the response to a change of the group, or throws its refusal. */
    ChangeQuorumResponse changeQuorum(ChangeQuorumRequest.Builder request) {
        return call(responses -> quorumService.changeQuorum(request.build(), responses));
    }

    private ControllerServiceImplBase controllerService() {
        return (ControllerServiceImplBase) services.services().get(0);
    }

    private static <R> R call(Consumer<StreamObserver<R>> method) {
        CompletableFuture<R> answer = new CompletableFuture<>();
        method.accept(completing(answer));
        try {
            return answer.orTimeout(DEADLINE_S, TimeUnit.SECONDS).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException refusal ? refusal : e;
        }
    }

    private static <R> StreamObserver<R> completing(CompletableFuture<R> answer) {
        return new StreamStub<>() {
            @Override
            public void onNext(R response) {
                answer.complete(response);
            }

            @Override
            public void onError(Throwable thrown) {
                answer.completeExceptionally(thrown);
            }
        };
    }

    @Override
    public void close() {
        services.close();
        loop.shutdownNow();
    }

    // The log

    @Override
    public synchronized CompletableFuture<AppliedCommand> submit(
            MetadataCommand command, long timeMs) {
        if (submitFailure.isPresent()) {
            return CompletableFuture.failedFuture(submitFailure.get());
        }
        MetadataVersion at = new MetadataVersion(TERM, state.image().version().index() + 1);
        CommandResult decision = state.decide(command, at, timeMs);
        state = state.after(decision, at);
        return CompletableFuture.completedFuture(new AppliedCommand(at, decision, state));
    }

    @Override
    public synchronized ControllerState state() {
        return state;
    }

    @Override
    public String clusterId() {
        return CLUSTER_ID;
    }

    @Override
    public long term() {
        return TERM;
    }

    @Override
    public long commitIndex() {
        return COMMITTED;
    }

    @Override
    public long lastLogIndex() {
        return COMMITTED;
    }

    @Override
    public OptionalLong snapshotIndex() {
        return OptionalLong.empty();
    }

    // The members

    @Override
    public boolean isLeader() {
        return true;
    }

    @Override
    public OptionalInt leaderNodeId() {
        return OptionalInt.of(1);
    }

    @Override
    public Optional<HostPort> apiAddress(int nodeId) {
        return Optional.empty();
    }

    @Override
    public SortedMap<Integer, HostPort> apiAddresses() {
        return new TreeMap<>();
    }

    @Override
    public int memberCount() {
        return members.size();
    }

    @Override
    public List<QuorumMember> members() {
        return List.copyOf(members);
    }

    @Override
    public List<QuorumVoter> peers() {
        return members.stream()
                .map(QuorumMember::name)
                .map(name -> new QuorumVoter(name, address(name.nodeId()), address(name.nodeId())))
                .toList();
    }

    @Override
    public CompletableFuture<Void> change(List<RaftPeerName> from, List<QuorumVoter> to) {
        return groupChange;
    }

    @Override
    public CompletableFuture<Void> transferTo(RaftPeerName name) {
        return groupChange;
    }

    @Override
    public CompletableFuture<Void> stepDown() {
        return groupChange;
    }
}
