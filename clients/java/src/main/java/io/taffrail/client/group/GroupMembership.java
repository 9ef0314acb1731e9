// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import static io.taffrail.client.group.MemberPositions.nowMs;

import io.grpc.Metadata;
import io.taffrail.api.GroupPositionTranslator;
import io.taffrail.api.v1.AssignmentChanges;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.api.v1.Membership;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.connection.ConnectionPurpose;
import io.taffrail.client.connection.HealthLog;
import io.taffrail.client.connection.RetryDelays;
import io.taffrail.client.connection.RpcFailure;
import io.taffrail.client.connection.StreamCall;
import io.taffrail.model.HostPort;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.group.GrantedPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadLocalRandom;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Joins a consumer group and keeps the member in it. It keeps a stream to the coordinator open,
 * through any broker, receives changes of the assignment, and answers heartbeats in the background,
 * on gRPC's threads and the client's timer. Thread-safe: the monitor of the {@code MemberPositions}
 * guards it, so that a response changes both in one step.
 */
final class GroupMembership {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMembership.class);
    private static final Duration TICK = Duration.ofSeconds(1);

    /** Maximum delay before a new stream after the first failure (G14). */
    private static final long MAX_FIRST_DELAY_MS = 200;

    /** Delay after a refusal without RetryInfo, because another process has the member id. */
    private static final Duration DELAY_AFTER_REFUSAL = Duration.ofSeconds(1);

    /** Time after which an unanswered stream is opened at another broker. */
    private static final long OPENING_PATIENCE_MS = 6_000;

    /** Time in which a member that has not joined yet can leave. */
    private static final Duration LEAVE_PATIENCE = Duration.ofSeconds(1);

    private final ClusterConnection connection;
    private final Membership terms;
    private final MemberPositions positions;
    private final Runnable onFailure;
    private final RetryDelays backoff = new RetryDelays();
    private final CompletableFuture<Boolean> left = new CompletableFuture<>();

    private String memberId;
    private StreamCall<JoinRequest, JoinResponse> call; // null if there is none
    private HostPort address; // of the newest stream
    private int streams; // number of the newest one
    private boolean started;
    private boolean joined; // on the present stream
    private boolean everJoined;
    private boolean leaving;
    private boolean timeoutReported;
    private Optional<String> missingReported = Optional.empty();
    private int failuresInRow;
    private int refusalsInRow; // because another process has the member id
    private int sessionTimeoutMs;
    private long heardMs;
    private TaffrailException failure; // for the next poll; null if there is none
    private TaffrailException lastAttempt; // null after a success

    /**
     * Creates a membership. It begins with {@link #start}.
     *
     * @param onFailure called when {@link #throwFailure} has a new failure, on any thread. Must not
     *     block.
     */
    GroupMembership(
            ClusterConnection connection,
            Membership terms,
            MemberPositions positions,
            Runnable onFailure) {
        this.connection = connection;
        this.terms = terms;
        this.positions = positions;
        this.onFailure = onFailure;
        this.memberId = terms.getMemberId();
    }

    /** Joins the group. Later calls have no effect. */
    void start() {
        synchronized (positions) {
            if (!started) {
                started = true;
                connection.metadata().watch(terms.getTopicsList());
                connect();
                connection.later(TICK, this::tick);
            }
        }
    }

    private void connect() {
        synchronized (positions) {
            if (leaving || call != null) {
                return;
            }
            boolean avoidsLast = failuresInRow > 1;
            address = avoidsLast ? connection.doorOtherThan(address) : connection.door();
            heardMs = nowMs();
            int stream = ++streams;
            call =
                    StreamCall.begin(
                            connection.channels(),
                            address,
                            ConnectionPurpose.CONTROL,
                            GroupServiceGrpc.getJoinMethod(),
                            new Metadata(),
                            response -> onResponse(stream, response),
                            why -> connection.later(Duration.ZERO, () -> onEnd(stream, why)));
            call.send(
                    JoinRequest.newBuilder()
                            .setOpen(
                                    terms.toBuilder()
                                            .setMemberId(memberId)
                                            .addAllOwned(
                                                    GroupPositionTranslator.toProto(
                                                            positions.reconnect())))
                            .build());
        }
    }

    private void onResponse(int stream, JoinResponse response) {
        synchronized (positions) {
            if (stream != streams || call == null) {
                return;
            }
            long nowMs = nowMs();
            if (nowMs - heardMs >= (joined ? sessionTimeoutMs : OPENING_PATIENCE_MS)) {
                // It may have waited in the socket while this process was paused, and the
                // partitions may have other owners by now (G4). The next tick replaces the stream.
                return;
            }
            boolean mayProcess = positions.mayProcess(nowMs);
            connection.reached(address);
            heardMs = nowMs;
            positions.heard(nowMs);
            timeoutReported = false;
            if (response.hasJoined()) {
                memberId = response.getJoined().getMemberId();
                sessionTimeoutMs = response.getJoined().getSessionTimeoutMs();
                positions.joined(sessionTimeoutMs, nowMs);
                if (!leaving) {
                    positions.startReleasing(released -> sendReleased(stream, released));
                }
                joined = true;
                everJoined = true;
                failuresInRow = 0;
                refusalsInRow = 0;
                backoff.reset();
                failure = null;
                lastAttempt = null;
            }
            if (response.hasChanges()) {
                apply(response.getChanges());
            } else if (!response.hasJoined()) {
                call.send(JoinRequest.getDefaultInstance()); // it was a heartbeat
            }
            positions.releaseFinished();
            if (response.hasChanges() || !mayProcess) {
                positions.lookAgain();
            }
        }
    }

    private void apply(AssignmentChanges changes) {
        try {
            positions.apply(changes);
        } catch (RefusedException e) {
            throw new IllegalStateException("broker " + address + " sent invalid changes", e);
        }
    }

    private void onEnd(int stream, RpcFailure why) {
        synchronized (positions) {
            if (stream != streams || call == null) {
                return;
            }
            call = null;
            joined = false;
            positions.stopReleasing();
            failuresInRow++;
            refusalsInRow = why.is(LogError.MEMBER_EXISTS) ? refusalsInRow + 1 : 0;
            if (leaving) {
                left.complete(why.isNormalEnd());
                return;
            }
            LOG.debug("group {}: {}", terms.getGroupId(), why.message());
            Optional<TaffrailException> unreachable = connection.failed(why);
            lastAttempt = why.toException("cannot join group " + terms.getGroupId());
            if (unreachable.isPresent() && !everJoined && connection.settings().waitForBroker()) {
                fail(unreachable.get());
            } else if (refusalsInRow > 1) { // the other process was not just about to disappear
                fail(
                        why.toException(
                                "cannot join group %s as member '%s'; stop the other process, or choose another id"
                                        .formatted(terms.getGroupId(), memberId)));
            } else if (why.isTokenOverdue()) {
                fail(lastAttempt);
            } else if (!why.passes()) {
                fail(lastAttempt);
                return;
            }
            connection.later(delayAfter(why), this::connect);
        }
    }

    private void fail(TaffrailException why) {
        failure = why;
        onFailure.run();
    }

    private Duration delayAfter(RpcFailure why) {
        Duration random =
                Duration.ofMillis(ThreadLocalRandom.current().nextLong(MAX_FIRST_DELAY_MS));
        if (refusalsInRow > 0) {
            return why.answer()
                    .flatMap(LogFailure::retryDelay)
                    .orElse(DELAY_AFTER_REFUSAL)
                    .plus(random);
        }
        return failuresInRow == 1 ? random : backoff.after(why);
    }

    /** Leaves a broker that does not answer. Called once a second. */
    private void tick() {
        synchronized (positions) {
            if (left.isDone()) {
                return;
            }
            connection.later(TICK, this::tick);
            if (!timeoutReported && !mayProcess() && !positions.owned().isEmpty()) {
                timeoutReported = true;
                HealthLog.LOG.warn(
                        "group {}: no answer for {} ms, so this member may have lost partitions {},"
                                + " and their uncommitted records may be repeated",
                        terms.getGroupId(),
                        sessionTimeoutMs,
                        positions.owned());
            }
            reportMissingTopic();
            long patienceMs = joined ? sessionTimeoutMs / 2 : OPENING_PATIENCE_MS;
            if (call != null && nowMs() - heardMs > patienceMs) {
                connection.channels().failed(address);
                call.cancel("the broker stopped responding");
                onEnd(streams, RpcFailure.local("the broker stopped responding", address));
            }
        }
    }

    private void reportMissingTopic() {
        Optional<String> missing = missingTopic().map(Throwable::getMessage);
        if (!missing.equals(missingReported)) {
            missingReported = missing;
            missing.ifPresent(HealthLog.LOG::warn);
        }
    }

    /** Throws the reason why the member cannot join, if the application must act. */
    void throwFailure() {
        synchronized (positions) {
            if (failure != null) {
                TaffrailException thrown = failure;
                if (thrown.retriable()) {
                    failure = null;
                }
                throw thrown;
            }
        }
    }

    Optional<TaffrailException> lastFailure() {
        synchronized (positions) {
            return Optional.ofNullable(lastAttempt);
        }
    }

    /** Returns a failure that names the first of the member's topics that does not exist. */
    Optional<TaffrailException> missingTopic() {
        return terms.getTopicsList().stream()
                .filter(connection.metadata()::isMissing)
                .findFirst()
                .map(this::waitingFor);
    }

    private TaffrailException waitingFor(String topic) {
        return TaffrailException.of(
                LogError.UNKNOWN_TOPIC,
                "there is no topic '%s'; group %s reads it once it is created"
                        .formatted(topic, terms.getGroupId()));
    }

    /** Returns the broker through which the member reaches its coordinator, else any broker. */
    HostPort broker() {
        synchronized (positions) {
            return joined ? address : connection.door();
        }
    }

    Optional<String> memberId() {
        synchronized (positions) {
            return everJoined ? Optional.of(memberId) : Optional.empty();
        }
    }

    /** Returns false before the member has joined, and after a session timeout. */
    boolean mayProcess() {
        synchronized (positions) {
            return everJoined && positions.mayProcess(nowMs());
        }
    }

    private void sendReleased(int stream, List<GrantedPosition> released) {
        if (stream == streams && call != null && !leaving) {
            call.send(
                    JoinRequest.newBuilder()
                            .addAllReleased(GroupPositionTranslator.toProto(released))
                            .build());
        }
    }

    /**
     * Ends the membership. Completes with true if the coordinator has confirmed it, and stored the
     * processed positions if {@code commits} is true.
     */
    CompletableFuture<Boolean> leave(boolean commits) {
        synchronized (positions) {
            leaving = true;
            positions.stopReleasing();
            positions.reportUnprocessed();
            if (call == null) {
                left.complete(false);
                return left;
            }
            List<GrantedPosition> released = positions.leave();
            call.send(
                    JoinRequest.newBuilder()
                            .setLeave(true)
                            .addAllReleased(
                                    GroupPositionTranslator.toProto(commits ? released : List.of()))
                            .build());
            if (!joined) { // the broker may be unreachable
                connection.later(LEAVE_PATIENCE, () -> left.complete(false));
            }
            return left;
        }
    }

    /** Ends the stream if it is still open. */
    void close() {
        synchronized (positions) {
            if (call != null) {
                call.cancel("the consumer is closed");
                call = null;
            }
            left.complete(false);
        }
    }
}
