// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.ControllerEndpoint;
import io.taffrail.api.internal.v1.ControllerServiceGrpc;
import io.taffrail.api.internal.v1.Heartbeat;
import io.taffrail.api.internal.v1.SessionRequest;
import io.taffrail.api.internal.v1.SessionResponse;
import io.taffrail.broker.ClusterClock;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.broker.state.directory.DataDirectoryException;
import io.taffrail.broker.state.metadata.ClusterState;
import io.taffrail.broker.state.metadata.ControllerChannels;
import io.taffrail.broker.state.metadata.ControllerContact;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.DirectoryId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this broker's session with the active controller: it registers this process, and then sends
 * heartbeats until the broker leaves (P1, P6). If the session breaks, the broker opens another one
 * with the controller that is active then, and serves clients meanwhile.
 *
 * <p>Thread-safe. All work runs on the single thread of {@code executor}.
 */
public final class BrokerLifecycle implements ControllerContact, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(BrokerLifecycle.class);
    private static final Duration BACK_OFF = Duration.ofMillis(100);
    private static final Duration DECISION_EVERY = Duration.ofSeconds(2);
    private static final Duration IMPATIENCE = Duration.ofMillis(20);

    /**
     * Number of heartbeat intervals within which the controller must answer. Otherwise it may be
     * paused or disconnected.
     */
    private static final int SILENT_HEARTBEATS = 3;

    /**
     * State of this broker that each heartbeat reports.
     *
     * @param applying whether the broker is applying metadata from the feed
     * @param diskHung whether a write or an fsync hangs for so long that the broker must be fenced
     */
    public record Health(
            boolean recovered,
            boolean applying,
            boolean readOnly,
            boolean diskHung,
            List<DirectoryId> slowDirectories,
            List<DirectoryId> offlineDirectories,
            Set<Integer> unreachableBrokers) {
        boolean mayServe() {
            return recovered && !diskHung;
        }
    }

    private final BrokerIdentity identity;
    private final DataDirectory directory;
    private final ControllerChannels channels;
    private final ClusterState cluster;
    private final RegistrationRequests registration;
    private final Heartbeats heartbeats;
    private final Supplier<Health> health;
    private final Consumer<String> refused;
    private final ScheduledExecutorService executor;
    private final Duration heartbeatInterval;
    private final CompletableFuture<Long> registered = new CompletableFuture<>();
    private final CompletableFuture<Void> mayStop = new CompletableFuture<>();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicLong answers = new AtomicLong();
    private volatile long committedIndex;
    private volatile long unfencedIndex;
    private volatile boolean fenced = true;
    private volatile boolean closed;

    private volatile Optional<String> missingDisk = Optional.empty();

    // Used only on the executor's thread
    private final List<CompletableFuture<Long>> questions = new ArrayList<>();
    private final List<CompletableFuture<Long>> asked = new ArrayList<>();
    private final Set<String> told = new HashSet<>(); // failures logged since the last answer
    private StreamObserver<SessionRequest> stream;
    private int generation; // number of the stream; answers on earlier ones are dropped
    private int connectedTo;
    private long term;
    private boolean unanswered;
    private int silentFor; // heartbeat intervals without an answer
    private boolean leaving;
    private boolean ending;

    /**
     * Creates a session. {@link #start} opens it.
     *
     * @param refused receives the reason if no controller will ever accept this broker; the process
     *     must then end
     * @param executor single thread that only this session uses
     */
    public BrokerLifecycle(
            BrokerIdentity identity,
            DataDirectory directory,
            ControllerChannels channels,
            ClusterState cluster,
            ClusterClock clock,
            Supplier<Health> health,
            Consumer<String> refused,
            ScheduledExecutorService executor,
            Duration heartbeatInterval) {
        this.identity = identity;
        this.directory = directory;
        this.channels = channels;
        this.cluster = cluster;
        this.health = health;
        this.refused = refused;
        this.executor = executor;
        this.heartbeatInterval = heartbeatInterval;
        this.registration = new RegistrationRequests(identity, directory);
        this.heartbeats = new Heartbeats(cluster, clock);
    }

    /**
     * Starts the session. Completes with the broker epoch when the first registration is committed,
     * and stored in the data directory.
     */
    public CompletableFuture<Long> start() {
        executor.execute(this::connect);
        later(heartbeatInterval, this::beatOnAndOn);
        return registered;
    }

    private void beatOnAndOn() {
        if (closed) {
            return;
        }
        questions.removeIf(CompletableFuture::isDone); // they pile up while no controller answers
        try {
            lookForSilence();
            beat();
        } finally { // a failure must not end the heartbeats, or the broker would stay fenced
            later(heartbeatInterval, this::beatOnAndOn);
        }
    }

    /**
     * Leaves a controller that does not answer. A paused controller keeps its connections, but
     * another one is active by then, and would fence this broker if it waited (P6).
     */
    private void lookForSilence() {
        silentFor = unanswered && stream != null ? silentFor + 1 : 0;
        if (silentFor > SILENT_HEARTBEATS) {
            silentFor = 0;
            reconnect("it does not answer");
        }
    }

    private void reconnect(String why) {
        Status status = Status.UNAVAILABLE.withDescription(why);
        stream.onError(status.asException());
        generation++; // drops late answers
        broke(connectedTo, status.asException());
    }

    @SuppressWarnings("FutureReturnValueIgnored") // failures are logged here
    private void later(Duration delay, Runnable event) {
        executor.schedule(
                () -> {
                    try {
                        event.run();
                    } catch (RuntimeException | Error e) {
                        LOG.error(
                                "a task of the session with the controller failed; the session"
                                        + " continues",
                                e);
                    }
                },
                delay.toNanos(),
                TimeUnit.NANOSECONDS);
    }

    /**
     * Returns whether the controllers count this broker as dead, according to their last answer.
     * True until the first answer.
     */
    public boolean fenced() {
        return fenced;
    }

    /**
     * Returns the controllers' commit index at the time when they began to count this broker as
     * alive. Metadata from this index on names the partitions that this broker leads.
     */
    public long unfencedIndex() {
        return unfencedIndex;
    }

    @Override
    public long answers() {
        return answers.get();
    }

    @Override
    public long committedIndex() {
        return committedIndex;
    }

    /**
     * Asks the active controller for its commit index. The answer is at least as new as this call.
     * The future never completes if the session breaks before, so callers need a timeout.
     */
    public CompletableFuture<Long> commitIndex() {
        CompletableFuture<Long> answer = new CompletableFuture<>();
        executor.execute(() -> {
            questions.add(answer);
            beat();
        });
        return answer;
    }

    /**
     * Called when a value in {@link Health} has changed. Sends a heartbeat at once, unless the last
     * one is unanswered.
     */
    public void healthChanged() {
        executor.execute(this::beat);
    }

    /**
     * Asks the controller to move this broker's leaderships to other brokers (P11). Completes when
     * the broker may stop.
     */
    public CompletableFuture<Void> leave() {
        executor.execute(() -> {
            leaving = true;
            if (!registered.isDone()) {
                mayStop.complete(null); // a broker that never joined leads nothing
            }
            beat();
        });
        return mayStop;
    }

    /**
     * Ends the session after a planned stop. Completes when the controllers count this broker as
     * stopped, so that an operator can unregister it as soon as its process has ended. Never
     * completes if the controller does not answer, so callers need a timeout.
     */
    public CompletableFuture<Void> end() {
        executor.execute(() -> {
            ending = true;
            if (stream == null) {
                ended.complete(null);
            } else {
                stream.onCompleted();
                stream = null;
            }
        });
        return ended;
    }

    private void connect() {
        if (closed || ending) {
            return;
        }
        try {
            openSession();
        } catch (RuntimeException | Error e) { // such as a temporary lack of memory
            LOG.error("cannot open a session with a controller; trying again", e);
            stream = null;
            generation++;
            later(BACK_OFF, this::connect);
        }
    }

    private void openSession() {
        int controller = channels.next();
        int mine = ++generation;
        connectedTo = controller;
        unanswered = true;
        heartbeats.onNewSession();
        stream =
                ControllerServiceGrpc.newStub(channels.channel(controller))
                        .session(
                                new StreamObserver<SessionResponse>() {
                                    @Override
                                    public void onNext(SessionResponse response) {
                                        handOver(mine, () -> answered(controller, response));
                                    }

                                    @Override
                                    public void onError(Throwable failure) {
                                        handOver(mine, () -> broke(controller, failure));
                                    }

                                    @Override
                                    public void onCompleted() {
                                        handOver(
                                                mine,
                                                () ->
                                                        broke(
                                                                controller,
                                                                Status.UNAVAILABLE
                                                                        .withDescription(
                                                                                "it ended the"
                                                                                        + " session")
                                                                        .asException()));
                                    }
                                });
        stream.onNext(SessionRequest.newBuilder().setRegister(registration.next()).build());
    }

    private void handOver(int from, Runnable event) {
        executor.execute(() -> {
            if (from == generation && !closed) {
                event.run();
            }
        });
    }

    private static Map<Integer, HostPort> controllers(SessionResponse response) {
        Map<Integer, HostPort> controllers = new TreeMap<>();
        for (ControllerEndpoint each : response.getControllersList()) {
            controllers.put(each.getNodeId(), HostPort.parse(each.getApiAddress()));
        }
        return controllers;
    }

    private void answered(int controller, SessionResponse response) {
        if (response.getTerm() < term) {
            return; // from a controller that is no longer active
        }
        boolean newEpoch =
                registered.isDone()
                        && response.getBrokerEpoch() != directory.brokerEpoch().orElseThrow();
        if (newEpoch) {
            // Replicas and streams would keep the old epoch, which no leader accepts (P11).
            refused.accept(
                    ("broker %1$d was unregistered while it was running, and has registered again."
                                    + " Restart this node to keep it in the cluster, or leave it stopped and run"
                                    + " 'taffrail broker unregister %1$d' again")
                            .formatted(identity.brokerId()));
            return;
        }
        term = response.getTerm();
        committedIndex = response.getCommitIndex();
        answers.incrementAndGet();
        unanswered = false;
        silentFor = 0; // the next heartbeat may be on its way before the next look
        missingDisk = Optional.empty();
        channels.are(controllers(response));
        channels.isActive(controller);
        if (!told.isEmpty()) {
            told.clear();
            LOG.info("connected to controller {}, which is active in term {}", controller, term);
        }
        if (!registered.isDone() && !store(response)) {
            return;
        }
        heartbeats.followClocks(response);
        if (fenced && !response.getFenced()) {
            unfencedIndex = response.getCommitIndex();
        }
        fenced = response.getFenced();
        asked.forEach(question -> question.complete(response.getCommitIndex()));
        asked.clear();
        if (leaving && response.getMayStop()) {
            mayStop.complete(null);
        } else if (!questions.isEmpty()) {
            beat();
        } else if (leaving || (fenced && health.get().mayServe())) {
            // The broker waits until it may stop or is unfenced, so it reports its state sooner.
            later(IMPATIENCE, this::beat);
        }
    }

    /**
     * Stores the cluster and the broker epoch in the data directory. The epoch must be on disk
     * before anything is acknowledged under it (P2). Returns whether this succeeded.
     */
    private boolean store(SessionResponse response) {
        try {
            directory.joinCluster(response.getClusterId());
            directory.storeBrokerEpoch(response.getBrokerEpoch());
        } catch (DataDirectoryException e) {
            refused.accept(e.getMessage());
            return false;
        }
        cluster.joined(response.getClusterId());
        registered.complete(response.getBrokerEpoch());
        return true;
    }

    /**
     * Logs a failure once until a controller answers, because the broker asks all of them again and
     * again until then.
     */
    private void tell(String failure) {
        if (told.add(failure)) {
            LOG.info(failure);
        }
    }

    private void broke(int controller, Throwable failure) {
        if (ending) {
            ended.complete(null);
            return;
        }
        stream = null;
        asked.clear(); // the callers have timeouts
        Optional<LogFailure> said = StatusTranslator.fromException(failure);
        Status status = Status.fromThrowable(failure);
        if (isWithoutItsDisk(status, said)) {
            awaitDecision(status.getDescription());
            return;
        }
        channels.isNotActive(controller, said);
        if (mayPass(status) || (!registered.isDone() && registration.learnsWhatToReplace(said))) {
            tell(
                    "the session with controller %s ended: %s, %s"
                            .formatted(
                                    channels.describe(controller),
                                    status.getCode(),
                                    status.getDescription()));
            later(BACK_OFF, this::connect);
        } else {
            refused.accept(registration.explainRefusal(controller, status));
        }
    }

    /**
     * Returns whether the controllers refuse this broker because it came without its old disk (P2).
     * No other answer to a session has this code without a Taffrail error.
     */
    private static boolean isWithoutItsDisk(Status status, Optional<LogFailure> said) {
        return status.getCode() == Status.Code.NOT_FOUND && said.isEmpty();
    }

    /**
     * Registers again every {@link #DECISION_EVERY}, until an operator declares the old disk lost,
     * or stops this node to mount it.
     */
    private void awaitDecision(String why) {
        missingDisk = Optional.of(why);
        if (told.add(why)) {
            LOG.warn(
                    "this broker started without its old disk, and waits until an operator"
                            + " decides: {}",
                    why);
        }
        later(DECISION_EVERY, this::connect);
    }

    /**
     * Returns what the operator must do if the controllers refuse this broker because it came
     * without its old disk.
     */
    Optional<String> missingDisk() {
        return missingDisk;
    }

    /** Returns what the operator can check while this broker has never been registered. */
    public String whyUnregistered() {
        return missingDisk()
                .orElseGet(() ->
                        "the broker is not registered with a controller yet."
                                + " Check that a majority of the controllers runs: "
                                + channels.describe());
    }

    /**
     * Returns whether another attempt may succeed. ABORTED means that another process has
     * registered as this broker, and the two must not replace each other in turns (P2).
     */
    private static boolean mayPass(Status status) {
        return switch (status.getCode()) {
            case ABORTED, FAILED_PRECONDITION, INVALID_ARGUMENT, PERMISSION_DENIED -> false;
            default -> true;
        };
    }

    /**
     * Sends a heartbeat, unless the last one is unanswered. A slow controller would otherwise
     * receive more and more of them.
     */
    private void beat() {
        if (stream == null || unanswered || closed) {
            return;
        }
        Heartbeat heartbeat = heartbeats.next(health.get(), leaving);
        unanswered = true;
        asked.addAll(questions);
        questions.clear();
        stream.onNext(SessionRequest.newBuilder().setHeartbeat(heartbeat).build());
    }

    /** Ends the session without leaving. The controllers notice that. */
    @Override
    public void close() {
        closed = true;
        executor.execute(() -> {
            if (stream != null) {
                stream.onCompleted();
                stream = null;
            }
        });
    }
}
