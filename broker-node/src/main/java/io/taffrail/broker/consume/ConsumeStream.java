// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.consume;

import com.google.rpc.Status;
import io.grpc.ServerCall;
import io.taffrail.api.GroupPositionTranslator;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.AssignmentChanges;
import io.taffrail.api.v1.ConsumeRequest;
import io.taffrail.api.v1.ConsumeResponse;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.api.v1.Joined;
import io.taffrail.broker.Subscription;
import io.taffrail.broker.connection.Redirects;
import io.taffrail.broker.connection.StreamLifetime;
import io.taffrail.broker.coordinator.Caller;
import io.taffrail.broker.stream.ServerStream;
import io.taffrail.broker.stream.StreamFailure;
import io.taffrail.broker.stream.StreamHandler;
import io.taffrail.broker.stream.StreamResponse;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.group.GrantedPosition;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consume call of a client. {@link GroupMember} is its membership, and {@link Deliveries} reads the
 * partitions that the member owns.
 */
final class ConsumeStream
        implements StreamHandler<ConsumeRequest>, GroupMember.Owner, Deliveries.Gate {
    private static final Logger LOG = LoggerFactory.getLogger(ConsumeStream.class);

    /** Half of the longest silence, so that a client gets four responses in a session timeout. */
    private static final Duration HEARTBEAT = Duration.ofMillis(1_250);

    private static final Duration TICK = Duration.ofMillis(500);

    /**
     * End of the stream that waits for the client's commits.
     *
     * @param redirects whether the client should continue at another broker
     */
    private record Ending(LogFailure why, Drain drain, boolean redirects) {}

    private final ConsumeEnvironment environment;
    private final ServerStream<ConsumeRequest, StreamResponse> stream;
    private final GroupMember member;
    private final StreamLifetime lifetime;
    private final Runnable redirect;
    private Subscription stopping = () -> {};
    private Window window; // null until the first request
    private Deliveries deliveries; // null until the first request
    private Optional<Ending> ending = Optional.empty();
    private long openedNanos;
    private boolean leaving;
    private boolean clientMayRun;
    private long lastSentNanos;

    private ConsumeStream(
            ConsumeEnvironment environment,
            ServerStream<ConsumeRequest, StreamResponse> stream,
            ServerCall<?, ?> call) {
        this.environment = environment;
        this.stream = stream;
        this.member = new GroupMember(environment, stream, Caller.of(call), this);
        this.lifetime = StreamLifetime.of(call);
        this.redirect = Redirects.of(call);
    }

    /** Starts to serve a call. */
    static ServerCall.Listener<ConsumeRequest> start(
            ConsumeEnvironment environment, ServerCall<ConsumeRequest, StreamResponse> call) {
        ServerStream<ConsumeRequest, StreamResponse> stream =
                new ServerStream<>(call, environment.fallback(), environment.timer());

        return stream.serve(new ConsumeStream(environment, stream, call));
    }

    // Requests

    @Override
    public void onRequest(ConsumeRequest request) {
        try {
            if (deliveries == null) {
                open(request);
            } else if (request.hasOpen()) {
                throw RefusedException.invalidArgument(
                        "open", "must not be set after the first request");
            }
            commit(GroupPositionTranslator.toModel("commits", request.getCommitsList()));
        } catch (RefusedException e) {
            stream.end(StatusTranslator.toStatus(e.failure()));
            return;
        }
        if (request.getLeave() && !leaving) {
            leaving = true;
            member.leave();
        }
    }

    private void open(ConsumeRequest request) throws RefusedException {
        if (!request.hasOpen()) {
            throw RefusedException.invalidArgument("open", "must be set in the first request");
        }
        ConsumeTerms terms = ConsumeTerms.of(request.getOpen());
        openedNanos = nowNanos();
        window = new Window(terms);
        deliveries = new Deliveries(environment, stream, terms, window, this);
        stream.sendHeaders();
        stream.startTicking(TICK);
        member.join(terms.membership());
        member.owned().forEach(deliveries::read);
    }

    private void commit(List<GrantedPosition> positions) {
        if (!positions.isEmpty()) {
            if (window.committed(positions, nowNanos())) {
                ending.ifPresent(end -> end.drain().committed(nowNanos()));
            }
            member.processed(positions);
        }
    }

    @Override
    public void onHalfClose() {
        if (!leaving) {
            stream.end(
                    StatusTranslator.toStatus(
                            LogFailure.invalidArgument(
                                    "leave",
                                    "must be true in the last request: keep the request stream"
                                            + " open until then")));
        }
    }

    // The membership

    @Override
    public void onJoined(Joined joined) {
        send(ConsumeResponse.newBuilder().setJoined(joined).build());
    }

    @Override
    public void onChanged(
            JoinResponse response,
            List<GrantedPosition> lost,
            List<GrantedPosition> revoked,
            List<GrantedPosition> assigned) {
        lost.forEach(position -> deliveries.forget(position.partition()));
        revoked.forEach(position -> deliveries.stop(position.partition()));
        assigned.forEach(deliveries::read);
        send(ConsumeResponse.newBuilder().setChanges(response.getChanges()).build());
    }

    @Override
    public void onLost(GrantedPosition partition) {
        deliveries.forget(partition.partition());
        send(
                ConsumeResponse.newBuilder()
                        .setChanges(
                                AssignmentChanges.newBuilder()
                                        .addLost(GroupPositionTranslator.toProto(partition)))
                        .build());
    }

    @Override
    public void onOver(Status why) {
        fail(why);
    }

    // Deliveries

    @Override
    public boolean isOpen() {
        return !leaving
                && member.mayProcess()
                && ending.filter(end -> end.drain().holdsRecords()).isEmpty();
    }

    @Override
    public boolean deliver(GrantedPosition next) {
        lastSentNanos = nowNanos();
        return member.deliver(next);
    }

    @Override
    public void fail(Status why) {
        stream.end(why);
    }

    private void send(ConsumeResponse response) {
        lastSentNanos = nowNanos();
        deliveries.send(response);
    }

    // Events of the stream

    @Override
    public boolean proceed() {
        if (ending.isPresent() && isDrained(ending.get().drain())) {
            end(ending.get().why(), ending.get().redirects());
        } else if (deliveries != null) {
            deliveries.run();
        }
        return true;
    }

    private boolean isDrained(Drain drain) {
        return !leaving && ((window.isEmpty() && member.isStored()) || drain.isOverdue(nowNanos()));
    }

    @Override
    public long heldBytes() {
        return deliveries == null ? 0 : deliveries.heapBytes();
    }

    @Override
    public void onTick() {
        deliveries.onTick();
        window.onTick(nowNanos());
        ending.ifPresent(end -> end.drain().onTick(nowNanos()));
        if (nowNanos() - lastSentNanos >= HEARTBEAT.toNanos()) {
            send(ConsumeResponse.getDefaultInstance());
        }
        endIfCutOff();
    }

    /**
     * Sends the client to another broker if this one cannot serve it (C3). Each stream gets a
     * session timeout, so that a client which knows no other broker reads what this one can reach.
     */
    private void endIfCutOff() {
        if (member.hasLostCoordinator()) {
            end(cutOff("gets no answer from the coordinator of the group"), true);
            return;
        }
        Optional<String> obstacle =
                environment.reachability().findObstacle(deliveries.partitions());
        if (obstacle.isPresent()
                && nowNanos() - openedNanos >= Reachability.SILENCE.toNanos()
                && ending.filter(Ending::redirects).isEmpty()) {
            Drain drain = Drain.urgent(window, nowNanos());
            ending = Optional.of(new Ending(cutOff(obstacle.get()), drain, true));
        }
    }

    private static LogFailure cutOff(String obstacle) {
        return LogFailure.of(
                LogError.RECONNECT,
                "this broker " + obstacle + "; open the stream at another broker");
    }

    /**
     * Lets an old stream wait for the client's commits (C2). A call whose token has expired is
     * closed already, and {@link #release} follows at once.
     */
    @Override
    public void onLifetimeEnd(LogFailure why) {
        clientMayRun = true; // it joins again through another connection
        if (why.error() != LogError.RECONNECT || deliveries == null) {
            end(why, false);
            return;
        }
        stopping.close();
        stopping = lifetime.whenStopping(stop -> stream.later(() -> end(stop, false)));
        if (ending.isEmpty()) {
            ending = Optional.of(new Ending(why, Drain.patient(window, nowNanos()), false));
        }
    }

    /** Ends the stream of a client that continues on another one. */
    private void end(LogFailure why, boolean redirects) {
        clientMayRun = true;
        if (redirects && environment.reachability().hasOtherBrokers()) {
            LOG.info("sending a member of group {} away: {}", member.groupId(), why.message());
            redirect.run();
        }
        stream.end(StatusTranslator.toStatus(why));
    }

    private long nowNanos() {
        return environment.clock().nanoTime();
    }

    @Override
    public Status onException(Throwable thrown) {
        clientMayRun = true;
        return StreamFailure.of(thrown, "a Consume stream", LOG);
    }

    @Override
    public void release() {
        stopping.close();
        member.close(clientMayRun);
        if (deliveries != null) {
            deliveries.release();
        }
    }

    @Override
    public void onTransportDone() {
        if (deliveries != null) {
            deliveries.onTransportDone();
        }
    }
}
