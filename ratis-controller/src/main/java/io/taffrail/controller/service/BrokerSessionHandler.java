// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.service;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.ControllerEndpoint;
import io.taffrail.api.internal.v1.Heartbeat;
import io.taffrail.api.internal.v1.RegisterBroker;
import io.taffrail.api.internal.v1.SessionResponse;
import io.taffrail.controller.decide.CommandReply;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.quorum.AppliedCommand;
import io.taffrail.controller.ratis.BrokerCommandTranslator;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the sessions of all brokers on the active controller. It registers brokers, answers
 * heartbeats, and proposes to fence and unfence brokers (P6). All of it runs on the controller's
 * thread, so that messages that have arrived are handled before a timer judges a broker.
 */
final class BrokerSessionHandler {
    private static final Logger log = LoggerFactory.getLogger(BrokerSessionHandler.class);

    private final Supplier<String> clusterId;
    private final CommandProposer proposer;
    private final Clock clock;
    private final BrokerLivenessTracker sessions;
    private final Executor loop;
    private final Executor probes;
    private final PortProbe probe;
    private final boolean replaceLostDisks;
    private final ReturningDirectories returning;
    private final RegistrationChecks checks;
    private final BrokerDefaults defaults = new BrokerDefaults();
    private final BrokerClocks clocks;
    private final Map<Integer, BrokerSessionStream> streams = new HashMap<>();
    private final Set<Integer> fencing = new HashSet<>();
    private final List<Integer> awaitingLog = new ArrayList<>(); // a broker id for each request
    private volatile boolean isDeaf;

    BrokerSessionHandler(
            Supplier<String> clusterId,
            CommandProposer proposer,
            Clock clock,
            BrokerLivenessTracker sessions,
            Executor loop,
            Executor probes,
            PortProbe probe,
            boolean replaceLostDisks) {
        this.clusterId = clusterId;
        this.proposer = proposer;
        this.clock = clock;
        this.sessions = sessions;
        this.loop = loop;
        this.probes = probes;
        this.probe = probe;
        this.replaceLostDisks = replaceLostDisks;
        this.returning = new ReturningDirectories(proposer);
        this.clocks = new BrokerClocks(clock);
        this.checks = new RegistrationChecks(clusterId, proposer, clock, sessions);
    }

    /**
     * Runs work on the controller's thread. Logs any error, so that a bug does not stop the thread.
     */
    void run(Runnable work) {
        try {
            loop.execute(() -> guard(work));
        } catch (RejectedExecutionException e) {
            log.debug("the controller is closed: ignoring a message of a session");
        }
    }

    private static void guard(Runnable work) {
        try {
            work.run();
        } catch (RuntimeException | Error e) { // the executor would hide an Error
            log.error("could not handle a session's message", e);
        }
    }

    /**
     * Starts with all brokers in contact. Called when this controller has become the active one.
     */
    void begin() {
        fencing.clear();
        awaitingLog.clear();
        checks.begin();
        defaults.clear();
        clocks.clear();
        sessions.begin(proposer.state().image(), clock.nanoTime());
    }

    /** Ends all sessions. Called when this controller is not the active one, or has no majority. */
    void endAll() {
        List<BrokerSessionStream> open = new ArrayList<>(streams.values());
        streams.clear();
        open.forEach(stream -> stream.end(ControllerCallErrors.notController(proposer)));
    }

    /** Fences silent brokers and probes those without a session. Must be called often. */
    void tick() {
        if (isDeaf) {
            return;
        }
        MetadataImage image = proposer.state().image();
        awaitingLog.forEach(brokerId -> sessions.excuse(brokerId, clock.nanoTime()));
        for (BrokerEntry broker : sessions.due(image, clock.nanoTime())) {
            if (fencing.add(broker.brokerId())) {
                beginToFence(broker);
            }
        }
        image.brokers().forEach(this::lookFor);
    }

    /** Fences nobody from now on, because no heartbeat can arrive (P11). Any thread. */
    void onServerClosing() {
        isDeaf = true;
    }

    /** Ignores all silence until now, because heartbeats could not reach this thread (P6). */
    void excuseAll() {
        proposer.state()
                .image()
                .brokers()
                .forEach(broker -> sessions.excuse(broker.brokerId(), clock.nanoTime()));
    }

    /**
     * Ignores the silence of a broker while its request waits for the log, whose disk may hang. The
     * broker sends nothing before the answer (P6).
     */
    private void excuseUntil(CompletableFuture<?> proposed, Integer brokerId) {
        awaitingLog.add(brokerId);
        var _ =
                proposed.whenComplete(
                        (result, thrown) -> run(() -> awaitingLog.remove(/* element */ brokerId)));
    }

    /**
     * Probes the process of a broker without a session, if it is time to (P6). The previous active
     * controller may have died together with a broker in its process. Then no controller saw that
     * session break.
     */
    private void lookFor(BrokerEntry broker) {
        if (sessions.takeProbe(broker, clock.nanoTime()) && !isHere(broker)) {
            broker.apiAddress()
                    .ifPresent(address -> probe(broker.brokerId(), broker.brokerEpoch(), address));
        }
    }

    /** Returns whether a broker runs in this process. It is then about to register. */
    private boolean isHere(BrokerEntry broker) {
        OptionalInt here = proposer.activeControllerId();
        return here.isPresent() && here.getAsInt() == broker.brokerId();
    }

    private void beginToFence(BrokerEntry broker) {
        int brokerId = broker.brokerId();
        log.info("broker {} is out of contact, so it is fenced", brokerId);
        fence(
                broker,
                fenced -> {
                    if (fenced) {
                        sessions.fenced(brokerId, clock.nanoTime());
                    }
                });
    }

    /**
     * Called when a broker has ended its stream itself. After a planned stop it is fenced at once,
     * and only then is the stream completed, for which the broker waits. An operator can thus
     * unregister it as soon as its process has ended. This does not count as a failure of the
     * broker.
     */
    void stopped(BrokerSessionStream stream) {
        Optional<BrokerEntry> stopped =
                proposer.active() && stream.brokerEpoch().isPresent()
                        ? proposer.state()
                                .image()
                                .broker(stream.brokerId())
                                .filter(broker ->
                                        broker.brokerEpoch() == stream.brokerEpoch().getAsLong())
                                .filter(broker -> broker.shuttingDown() && !broker.fenced())
                                .filter(broker -> fencing.add(broker.brokerId()))
                        : Optional.empty();
        if (stopped.isPresent()) {
            fence(stopped.get(), fenced -> stream.complete());
        } else {
            stream.complete();
        }
    }

    /** Proposes to fence a broker. The callback gets whether it was fenced. */
    private void fence(BrokerEntry broker, Consumer<Boolean> callback) {
        int brokerId = broker.brokerId();
        try {
            then(
                    proposer.propose(
                            new MetadataCommand.FenceBroker(
                                    brokerId, broker.brokerEpoch(), proposer.term())),
                    applied -> {
                        fencing.remove(brokerId);
                        callback.accept(true);
                    },
                    failure -> {
                        fencing.remove(brokerId);
                        callback.accept(false);
                    });
        } catch (RuntimeException | Error e) { // nothing was proposed; the next tick retries
            fencing.remove(brokerId);
            callback.accept(false);
            log.error("broker {} could not be fenced; trying again", brokerId, e);
        }
    }

    void register(BrokerSessionStream stream, RegisterBroker request) {
        requireActive();
        checks.requireThisCluster(request);
        MetadataCommand.RegisterBroker command =
                BrokerCommandTranslator.toModel(
                        request.toBuilder().setReplaceLostDisk(replaceLostDisks).build());
        checks.requireCurrentBuild(command);
        returning.advance(command);
        if (streams.containsKey(command.brokerId())) {
            checks.requireNoTwin(command);
        }
        checks.requireDisk(command);
        sessions.limits().report(request);
        defaults.report(request);
        CompletableFuture<AppliedCommand> proposed = proposer.propose(command);
        proposer.state()
                .image()
                .broker(command.brokerId())
                .filter(known -> known.incarnationId().equals(command.incarnationId()))
                .ifPresent(known -> excuseUntil(proposed, known.brokerId()));
        then(proposed, applied -> registered(stream, applied), stream::end);
    }

    /** Returns the checks of registrations, which remember whom they have refused. */
    RegistrationChecks checks() {
        return checks;
    }

    /** Returns the brokers' defaults of topic settings. Thread-safe. */
    BrokerDefaults defaults() {
        return defaults;
    }

    private void registered(BrokerSessionStream stream, AppliedCommand applied) {
        if (applied.decision().reply() instanceof CommandReply.Registered registered) {
            stream.registered(registered.brokerEpoch());
            checks.accepted(stream.brokerId());
            sessions.opened(stream.brokerId(), registered.brokerEpoch(), clock.nanoTime());
            BrokerSessionStream before = streams.put(stream.brokerId(), stream);
            if (before != null) {
                before.replacedBy(stream);
            }
            answer(stream);
        } else {
            stream.end(StatusTranslator.toException(applied.decision().refusal().orElseThrow()));
        }
    }

    void heartbeat(BrokerSessionStream stream, Heartbeat heartbeat) {
        requireActive();
        long now = clock.nanoTime();
        BrokerEntry broker = current(stream);
        sessions.heard(
                broker.brokerId(),
                broker.brokerEpoch(),
                MetadataTranslator.toModel(heartbeat.getApplied()),
                Set.copyOf(heartbeat.getUnreachableBrokerIdsList()),
                now);
        if (heartbeat.hasWallTimeMs()) {
            clocks.report(broker.brokerId(), heartbeat.getWallTimeMs());
            clocks.report(broker.brokerId(), heartbeat.getLeftOut());
        }
        if (heartbeat.getApplying()) {
            sessions.applying(broker.brokerId(), broker.brokerEpoch(), now);
        }
        List<MetadataCommand> commands =
                stream.judge()
                        .commands(
                                proposer.state(),
                                broker,
                                heartbeat,
                                sessions.mayUnfence(broker.brokerId(), now),
                                proposer.term(),
                                now);
        CompletableFuture<?> proposed =
                CompletableFuture.allOf(
                        commands.stream()
                                .map(proposer::propose)
                                .toArray(CompletableFuture<?>[]::new));
        if (proposed.isDone() && !proposed.isCompletedExceptionally()) {
            answer(stream);
        } else {
            excuseUntil(proposed, broker.brokerId());
            then(proposed, done -> answer(stream), stream::end);
        }
    }

    private void requireActive() {
        if (!proposer.active()) {
            throw ControllerCallErrors.notController(proposer);
        }
    }

    /**
     * Returns the broker's registration. Throws if the broker was registered again after this
     * stream.
     */
    private BrokerEntry current(BrokerSessionStream stream) {
        long epoch = stream.brokerEpoch().orElseThrow();
        return proposer.state()
                .image()
                .broker(stream.brokerId())
                .filter(broker -> broker.brokerEpoch() == epoch)
                .orElseThrow(() ->
                        StatusTranslator.toException(
                                LogFailure.of(
                                        LogError.STALE_EPOCH,
                                        "broker "
                                                + stream.brokerId()
                                                + " was registered again after epoch "
                                                + epoch)));
    }

    private void answer(BrokerSessionStream stream) {
        ControllerState state = proposer.state();
        BrokerEntry broker;
        try {
            broker = current(stream);
        } catch (StatusRuntimeException e) {
            stream.end(e);
            return;
        }
        SessionResponse.Builder response =
                SessionResponse.newBuilder()
                        .setTerm(proposer.term())
                        .setBrokerEpoch(broker.brokerEpoch())
                        .setCommitIndex(state.image().version().index())
                        .setFenced(broker.fenced())
                        .setMayStop(broker.shuttingDown() && mayStop(stream, state))
                        .setClusterId(clusterId.get())
                        .addAllControllers(controllers());
        clocks.mediansFor(broker.brokerId(), state.image()).ifPresent(response::setClocks);
        stream.answer(response.build());
    }

    /**
     * Returns the addresses of all controllers. Controllers that are configured, but have no vote,
     * are not among them.
     */
    private List<ControllerEndpoint> controllers() {
        List<ControllerEndpoint> endpoints = new ArrayList<>();
        proposer.controllers()
                .forEach((nodeId, address) ->
                        endpoints.add(
                                ControllerEndpoint.newBuilder()
                                        .setNodeId(nodeId)
                                        .setApiAddress(address.toString())
                                        .build()));
        return endpoints;
    }

    /**
     * Returns whether a broker may stop. All others must know that it leads nothing, so that none
     * of them waits for it (P11).
     */
    private boolean mayStop(BrokerSessionStream stream, ControllerState state) {
        long left = stream.leftAtIndex(state.image().version().index());
        return state.image().brokers().stream()
                .filter(BrokerEntry::active)
                .allMatch(other ->
                        sessions.applied(other.brokerId()).map(MetadataVersion::index).orElse(0L)
                                >= left);
    }

    /** Called when either side has ended a stream. */
    void ended(BrokerSessionStream stream) {
        if (stream.brokerEpoch().isEmpty() || !streams.remove(stream.brokerId(), stream)) {
            return;
        }
        int brokerId = stream.brokerId();
        long epoch = stream.brokerEpoch().getAsLong();
        sessions.broken(brokerId, epoch, clock.nanoTime());
        proposer.state().image().broker(brokerId).ifPresent(this::lookFor);
    }

    private void probe(int brokerId, long epoch, HostPort address) {
        try {
            probes.execute(() -> {
                if (probe.isGone(address)) {
                    run(() -> sessions.gone(brokerId, epoch, clock.nanoTime()));
                }
            });
        } catch (RejectedExecutionException e) {
            log.debug("the controller is closed: not probing broker {}", brokerId);
        }
    }

    /** Handles the result of a proposal on the controller's thread. */
    private <T> void then(
            CompletableFuture<T> proposed,
            Consumer<T> success,
            Consumer<StatusRuntimeException> failure) {
        var _ =
                proposed.whenComplete((result, thrown) ->
                        run(() -> {
                            if (thrown == null) {
                                success.accept(result);
                            } else {
                                failure.accept(ControllerCallErrors.proposal(thrown, proposer));
                            }
                        }));
    }

    /**
     * Throws if a fenced broker has a session with this controller. It is then starting, so its
     * disk is not lost (P2).
     */
    void requireGone(int brokerId) {
        boolean fenced =
                proposer.state().image().broker(brokerId).filter(BrokerEntry::fenced).isPresent();
        if (fenced
                && streams.containsKey(brokerId)
                && sessions.isLive(brokerId, clock.nanoTime())) {
            throw StatusTranslator.toException(
                    LogFailure.of(
                            LogError.BROKER_ALIVE,
                            "broker "
                                    + brokerId
                                    + " is starting: its disk is in use, stop it first"));
        }
    }

    /** Returns the brokers that report that they cannot reach a leader (P9). */
    SortedSet<Integer> cutOffFrom(int leaderId) {
        return sessions.cutOffFrom(leaderId);
    }
}
