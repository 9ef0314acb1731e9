// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import com.google.rpc.Status;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.ReplicaStreamOpen;
import io.taffrail.api.internal.v1.ReplicateRequest;
import io.taffrail.api.internal.v1.ReplicateResponse;
import io.taffrail.api.internal.v1.SubscriptionAck;
import io.taffrail.api.internal.v1.SubscriptionClose;
import io.taffrail.api.internal.v1.SubscriptionOpen;
import io.taffrail.api.internal.v1.TrafficClass;
import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.transport.stream.ServerStream;
import io.taffrail.broker.transport.stream.SlotSender;
import io.taffrail.broker.transport.stream.StreamFailure;
import io.taffrail.broker.transport.stream.StreamHandler;
import io.taffrail.broker.transport.stream.StreamResponse;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataImage;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves one follower's replication stream (a call of Replicate) at the leader. It passes the
 * follower's requests to a {@link FeedSlot} for each partition. It ends when the follower has
 * registered again (P12), because the follower's disk may have lost what the old registration
 * acknowledges.
 */
final class ReplicaFeed implements StreamHandler<ReplicateRequest> {
    private static final Logger LOG = LoggerFactory.getLogger(ReplicaFeed.class);

    /** Limit of bytes that wait for the follower. Above it, the feed does not read the log. */
    private static final int ON_READY_THRESHOLD_BYTES = 2 << 20;

    private static final Duration MARKS_INTERVAL = Duration.ofMillis(200);

    /**
     * Slots that repeat their marks at each tick, in turn, even if they are idle. This is how the
     * offsets of compaction reach both sides.
     */
    static final int SLOTS_IN_TURN = 8;

    private final FeedServices services;
    private final ServerStream<ReplicateRequest, StreamResponse> stream;
    private final SlotSender pump;
    private final ReplicaFeedContext parts;
    private final Map<Integer, FeedSlot> slots = new LinkedHashMap<>(); // the next in turn first
    private final Set<FeedSlot> busy = new LinkedHashSet<>();
    private ReplicaStreamOpen follower; // null before the first message
    private ListenerRegistration metadata = () -> {};

    private ReplicaFeed(
            FeedServices services, ServerStream<ReplicateRequest, StreamResponse> stream) {
        this.services = services;
        this.stream = stream;
        this.pump =
                new SlotSender(stream, services.environment().readers(), services.held().share());
        this.parts =
                new ReplicaFeedContext(
                        services,
                        stream,
                        pump,
                        new FeedCredit(pump),
                        new CatchUpOrder(),
                        new FeedOffsetUpdates(pump),
                        ReplicateResponse.newBuilder());
    }

    /** Starts to serve a call. */
    static ServerCall.Listener<ReplicateRequest> start(
            FeedServices services,
            ServerCall<ReplicateRequest, StreamResponse> call,
            Metadata headers) {
        FeedEnvironment environment = services.environment();
        ServerStream<ReplicateRequest, StreamResponse> stream =
                new ServerStream<>(call, environment.readers(), environment.timer());
        call.setOnReadyThreshold(ON_READY_THRESHOLD_BYTES);
        stream.sendHeaders();
        ReplicaFeed feed = new ReplicaFeed(services, stream);
        feed.pump.mergeFor(headers);
        return stream.serve(feed);
    }

    // Events of the stream

    @Override
    public boolean proceed() {
        pump.run();
        return true;
    }

    @Override
    public void onHalfClose() {
        stream.end(Status.getDefaultInstance());
    }

    /**
     * Ends the feed if the server stops. The age of the connection does not matter to followers.
     */
    @Override
    public void onLifetimeEnd(LogFailure why) {
        if (why.error() == LogError.SHUTTING_DOWN) {
            end(why);
        }
    }

    @Override
    public void onTick() {
        for (FeedSlot slot : slots.values().stream().limit(SLOTS_IN_TURN).toList()) {
            slots.remove(slot.number());
            slots.put(slot.number(), slot);
            busy.add(slot);
        }
        busy.forEach(FeedSlot::tick);
        busy.removeIf(FeedSlot::isIdle);
        parts.marks().enqueueMessage();
    }

    @Override
    public Status onException(Throwable thrown) {
        return StreamFailure.of(thrown, "a replication stream", LOG);
    }

    @Override
    public void release() {
        metadata.close();
        slots.values().forEach(FeedSlot::release);
        slots.clear();
        busy.clear();
        pump.release();
    }

    @Override
    public void onTransportDone() {
        pump.onTransportDone();
    }

    // Requests of the follower

    @Override
    public void onRequest(ReplicateRequest request) {
        if (follower == null) {
            follow(request);
        } else if (request.hasStream()) {
            refuse("stream", "must only be set in the first message");
        }
        if (stream.isOver()) {
            return;
        }
        if (request.getCreditBytes() < 0) {
            refuse("credit_bytes", "must not be negative");
            return;
        }
        parts.credit().grant(request.getCreditBytes());
        request.getAcksList().forEach(this::acknowledge);
        request.getClosesList().forEach(this::close);
        for (SubscriptionOpen open : request.getOpensList()) {
            if (!stream.isOver()) {
                open(open);
            }
        }
    }

    private void follow(ReplicateRequest request) {
        ReplicaStreamOpen opened = request.getStream();
        FeedEnvironment environment = services.environment();
        if (!opened.getClusterId().equals(environment.cluster().clusterId())) {
            refuse("stream.cluster_id", "is not the id of this cluster");
        } else if (!request.hasStream() || opened.getLeaderId() != environment.brokerId()) {
            refuse(
                    "stream.leader_id",
                    "must be " + environment.brokerId() + ", the id of this broker");
        } else if (opened.getTrafficClass() != TrafficClass.TRAFFIC_CLASS_IN_SYNC
                && opened.getTrafficClass() != TrafficClass.TRAFFIC_CLASS_CATCH_UP) {
            refuse("stream.traffic_class", "this broker does not know the value");
        } else {
            follower = opened;
            metadata = environment.cluster().subscribe(image -> stream.later(() -> check(image)));
            check(environment.cluster().image());
            stream.startTicking(MARKS_INTERVAL);
        }
    }

    /**
     * Ends the feed if the follower has registered again. An old registration must not acknowledge
     * anything more, because the follower's disk may have lost it.
     */
    private void check(MetadataImage image) {
        long current =
                image.broker(follower.getBrokerId()).map(BrokerEntry::brokerEpoch).orElse(-1L);
        if (current > follower.getBrokerEpoch()) {
            end(
                    LogFailure.of(
                                    LogError.STALE_EPOCH,
                                    "broker %d has registered again, with broker epoch %d"
                                            .formatted(follower.getBrokerId(), current))
                            .with("current_epoch", current));
        }
    }

    private void open(SubscriptionOpen open) {
        FeedSlot present = slots.get(open.getSlot());
        if (present != null) {
            if (present.subscription() >= open.getSubscription()) {
                return;
            }
            present.release();
        }
        FeedSlot slot;
        try {
            slot = new FeedSlot(follower, open, parts, busy::add, this::remove);
        } catch (IllegalArgumentException e) {
            refuse("opens", e.getMessage());
            return;
        }
        slots.put(open.getSlot(), slot);
        slot.begin();
    }

    private void acknowledge(SubscriptionAck ack) {
        FeedSlot slot = slots.get(ack.getSlot());
        if (slot != null && slot.subscription() == ack.getSubscription()) {
            slot.acknowledged(ack);
        }
    }

    private void close(SubscriptionClose close) {
        FeedSlot slot = slots.get(close.getSlot());
        if (slot != null && slot.subscription() == close.getSubscription()) {
            slot.closed(close);
            remove(slot);
        }
    }

    private void remove(FeedSlot slot) {
        slots.remove(slot.number(), slot);
    }

    // The end

    private void refuse(String field, String description) {
        end(LogFailure.invalidArgument(field, description));
    }

    private void end(LogFailure why) {
        stream.end(StatusTranslator.toStatus(why));
    }
}
