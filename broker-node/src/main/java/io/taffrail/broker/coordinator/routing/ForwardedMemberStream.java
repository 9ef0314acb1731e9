// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.routing;

import com.google.rpc.Status;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.AttendRequest;
import io.taffrail.api.internal.v1.AttendResponse;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.broker.coordinator.GroupAccess;
import io.taffrail.broker.coordinator.GroupAccess.MemberLink;
import io.taffrail.broker.coordinator.GroupCoordinators;
import io.taffrail.broker.coordinator.GroupTopic;
import io.taffrail.broker.coordinator.GroupTranslator;
import io.taffrail.broker.coordinator.MemberClient;
import io.taffrail.broker.coordinator.MemberStream;
import io.taffrail.broker.replication.api.PartitionLocator;
import io.taffrail.broker.transport.stream.ServerStream;
import io.taffrail.broker.transport.stream.StreamFailure;
import io.taffrail.broker.transport.stream.StreamHandler;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves, at the coordinator's broker, the stream of a group member whose client is connected to
 * another broker. It passes the member's requests to the coordinator, and the responses back to the
 * forwarding broker.
 */
final class ForwardedMemberStream implements StreamHandler<AttendRequest>, GroupAccess.Listener {
    private static final Logger LOG = LoggerFactory.getLogger(ForwardedMemberStream.class);

    private final PartitionLocator partitions;
    private final GroupCoordinators coordinators;
    private final ServerStream<AttendRequest, AttendResponse> stream;
    private Optional<MemberLink> link = Optional.empty();

    ForwardedMemberStream(
            PartitionLocator partitions,
            GroupCoordinators coordinators,
            ServerStream<AttendRequest, AttendResponse> stream) {
        this.partitions = partitions;
        this.coordinators = coordinators;
        this.stream = stream;
    }

    @Override
    public void onRequest(AttendRequest request) {
        if (request.getDismissed()) {
            link.ifPresent(MemberLink::dismiss);
        } else if (link.isPresent()) {
            link.get().send(request.getRequest());
        } else {
            BufferingMemberLink routed = new BufferingMemberLink();
            link = Optional.of(routed);
            connect(request, routed);
        }
    }

    private void connect(AttendRequest first, BufferingMemberLink routed) {
        MemberClient caller =
                new MemberClient(
                        first.getAddress(), GroupTranslator.unlessEmpty(first.getPrincipal()));
        var _ =
                partitions
                        .find(
                                GroupTopic.query(
                                        first.getCoordinator().getPartition(),
                                        OptionalInt.of(first.getCoordinator().getLeaderEpoch())))
                        .thenApply(GroupRouter::here)
                        .thenCompose(coordinators::of)
                        .whenComplete((coordinator, thrown) -> {
                            if (thrown == null) {
                                routed.connect(
                                        coordinator.join(
                                                first.getRequest(),
                                                caller,
                                                new MemberStream(this, stream.callbacks())));
                                stream.later(() -> {}); // reads the next request

                            } else {
                                stream.later(() -> stream.end(GroupRouter.status(thrown)));
                            }
                        });
    }

    /** Called when the client's connection is closed. */
    @Override
    public void onHalfClose() {
        link.ifPresent(MemberLink::disconnect);
        stream.end(Status.getDefaultInstance());
    }

    @Override
    public void onResponse(JoinResponse response) {
        stream.send(AttendResponse.newBuilder().setResponse(response).build());
    }

    @Override
    public void onEnd(Status why) {
        stream.end(why);
    }

    @Override
    public boolean proceed() {
        return link.map(MemberLink::isReady).orElse(true);
    }

    @Override
    public void onTick() {}

    @Override
    public void onLifetimeEnd(LogFailure why) {
        if (why.error() != io.taffrail.model.LogError.RECONNECT) {
            link.ifPresent(MemberLink::abandon);
            stream.end(StatusTranslator.toStatus(why));
        }
    }

    @Override
    public Status onException(Throwable thrown) {
        return StreamFailure.of(thrown, "a member's stream from another broker", LOG);
    }

    /** Called also when the stream broke: the client may still run (G4). */
    @Override
    public void release() {
        link.ifPresent(MemberLink::abandon); // has no effect after another end
    }
}
