// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.service;

import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.broker.coordinator.GroupAccess;
import io.taffrail.broker.coordinator.GroupAccess.MemberLink;
import io.taffrail.broker.coordinator.GroupRequestChecks;
import io.taffrail.broker.coordinator.MemberClient;
import io.taffrail.broker.transport.stream.ServerStream;
import io.taffrail.broker.transport.stream.StreamFailure;
import io.taffrail.broker.transport.stream.StreamHandler;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Join call of a member. Passes messages between the client and the group's coordinator, and tells
 * the coordinator how the call ended (G4).
 */
final class JoinStream implements StreamHandler<JoinRequest>, GroupAccess.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(JoinStream.class);

    private final GroupAccess groups;
    private final ServerStream<JoinRequest, JoinResponse> stream;
    private final MemberClient caller;
    private Optional<MemberLink> link = Optional.empty();
    private boolean leaves;

    JoinStream(
            GroupAccess groups,
            ServerStream<JoinRequest, JoinResponse> stream,
            MemberClient caller) {
        this.groups = groups;
        this.stream = stream;
        this.caller = caller;
    }

    @Override
    public void onRequest(JoinRequest request) {
        leaves |= request.getLeave();
        if (link.isEmpty()) {
            link = Optional.of(groups.join(request, caller, this, stream.callbacks()));
            return;
        }
        try {
            GroupRequestChecks.checkLater(request);
        } catch (RefusedException e) {
            stream.end(StatusTranslator.toStatus(e.failure()));
            return;
        }
        link.get().send(request);
    }

    @Override
    public void onHalfClose() {
        if (!leaves) { // else the coordinator ends the stream
            stream.end(
                    StatusTranslator.toStatus(
                            LogFailure.invalidArgument(
                                    "leave", "the stream ended without a request to leave")));
        }
    }

    @Override
    public void onResponse(JoinResponse response) {
        stream.send(response);
    }

    @Override
    public void onEnd(Status why) {
        stream.end(why);
    }

    @Override
    public boolean proceed() {
        // Requests wait in the transport while the client or the coordinator does not read.
        return stream.isReady() && link.map(MemberLink::isReady).orElse(true);
    }

    @Override
    public void onTick() {}

    /** Ends the stream, whose client continues and connects to another broker. */
    @Override
    public void onLifetimeEnd(LogFailure why) {
        link.ifPresent(MemberLink::abandon);
        stream.end(StatusTranslator.toStatus(why));
    }

    @Override
    public Status onException(Throwable thrown) {
        return StreamFailure.of(thrown, "a Join stream", LOG);
    }

    @Override
    public void release() {
        link.ifPresent(MemberLink::disconnect); // has no effect after another end
    }
}
