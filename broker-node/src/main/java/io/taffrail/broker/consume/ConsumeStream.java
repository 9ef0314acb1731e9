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
import io.taffrail.broker.coordinator.Caller;
import io.taffrail.broker.stream.ServerStream;
import io.taffrail.broker.stream.StreamFailure;
import io.taffrail.broker.stream.StreamHandler;
import io.taffrail.broker.stream.StreamResponse;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.group.GrantedPosition;
import java.time.Duration;
import java.util.List;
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

    private final ConsumeEnvironment environment;
    private final ServerStream<ConsumeRequest, StreamResponse> stream;
    private final GroupMember member;
    private Deliveries deliveries; // null until the first request
    private boolean leaving;
    private boolean clientMayRun;
    private long lastSentNanos;

    private ConsumeStream(
            ConsumeEnvironment environment,
            ServerStream<ConsumeRequest, StreamResponse> stream,
            Caller caller) {
        this.environment = environment;
        this.stream = stream;
        this.member = new GroupMember(environment, stream, caller, this);
    }

    /** Starts to serve a call. */
    static ServerCall.Listener<ConsumeRequest> start(
            ConsumeEnvironment environment, ServerCall<ConsumeRequest, StreamResponse> call) {
        ServerStream<ConsumeRequest, StreamResponse> stream =
                new ServerStream<>(call, environment.fallback(), environment.timer());

        return stream.serve(new ConsumeStream(environment, stream, Caller.of(call)));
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
        deliveries = new Deliveries(environment, stream, terms, this);
        stream.sendHeaders();
        stream.startTicking(HEARTBEAT);
        member.join(terms.membership());
        member.owned().forEach(deliveries::read);
    }

    private void commit(List<GrantedPosition> positions) {
        if (!positions.isEmpty()) {
            positions.forEach(deliveries::committed);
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
        return !leaving && member.mayProcess();
    }

    @Override
    public boolean deliver(GrantedPosition next) {
        lastSentNanos = environment.clock().nanoTime();
        return member.deliver(next);
    }

    @Override
    public void fail(Status why) {
        stream.end(why);
    }

    private void send(ConsumeResponse response) {
        lastSentNanos = environment.clock().nanoTime();
        deliveries.send(response);
    }

    // Events of the stream

    @Override
    public boolean proceed() {
        if (deliveries != null) {
            deliveries.run();
        }
        return true;
    }

    @Override
    public void onTick() {
        deliveries.onTick();
        if (environment.clock().nanoTime() - lastSentNanos >= HEARTBEAT.toNanos()) {
            send(ConsumeResponse.getDefaultInstance());
        }
    }

    @Override
    public void onLifetimeEnd(LogFailure why) {
        clientMayRun = true; // it joins again through another connection
        stream.end(StatusTranslator.toStatus(why));
    }

    @Override
    public Status onException(Throwable thrown) {
        clientMayRun = true;
        return StreamFailure.of(thrown, "a Consume stream", LOG);
    }

    @Override
    public void release() {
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
