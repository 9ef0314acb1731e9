// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import com.google.rpc.Status;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.AttendRequest;
import io.taffrail.api.internal.v1.AttendResponse;
import io.taffrail.api.internal.v1.CoordinatorServiceGrpc;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.model.LogFailure;
import java.util.concurrent.Executor;

/**
 * Connects a member of a consumer group with its coordinator on another broker, through one {@code
 * Attend} call. It passes the member's requests to the coordinator, and the coordinator's responses
 * to a listener. Thread-safe.
 */
public final class GroupCoordinatorLink {
    private final ClientCall<AttendRequest, AttendResponse> call;
    private final Elsewhere leader;
    private final Listener listener;
    private final Executor executor;
    private ListenerRegistration leadership = () -> {};
    private boolean over; // guarded by this, as is the use of the call

    /** Receiver of the coordinator's messages. */
    public interface Listener {
        void onResponse(JoinResponse response);

        /** Called when the coordinator ended the call, or was lost. No other call follows. */
        void onEnd(Status why);
    }

    GroupCoordinatorLink(Channel channel, Elsewhere leader, Listener listener, Executor executor) {
        this.leader = leader;
        this.listener = listener;
        this.executor = executor;
        this.call =
                channel.newCall(
                        CoordinatorServiceGrpc.getAttendMethod(),
                        CallOptions.DEFAULT.withExecutor(executor));
    }

    /** Starts the call. Must be called once, before any other method. */
    synchronized void start(AttendRequest first) {
        call.start(new Answers(), new Metadata());
        call.request(1);
        call.sendMessage(first);
    }

    /** Ends the call with the leadership, which a leader that hangs does not report itself. */
    void endWith(LeadershipWatch leaderships) {
        ListenerRegistration watch =
                leaderships.whenOver(leader, why -> executor.execute(() -> lost(why)));
        synchronized (this) {
            leadership = watch;
            if (!over) {
                return;
            }
        }
        watch.close();
    }

    /**
     * Returns whether the call takes a request without queueing it. The executor runs a task when
     * that begins.
     */
    public synchronized boolean isReady() {
        return !over && call.isReady();
    }

    /** Sends a request, unless the call has ended. */
    public synchronized void send(JoinRequest request) {
        if (!over) {
            call.sendMessage(AttendRequest.newBuilder().setRequest(request).build());
        }
    }

    /** Reports that the client's connection is closed. The listener is no longer called. */
    public void disconnect() {
        if (end()) {
            call.halfClose();
        }
    }

    /** Ends the call although the client may still run. The listener is no longer called. */
    public void abandon() {
        if (end()) {
            call.cancel("this broker no longer serves the member", null);
        }
    }

    /** Reports that this broker has ended the client's stream. The listener is no longer called. */
    public void dismiss() {
        if (end()) {
            call.sendMessage(AttendRequest.newBuilder().setDismissed(true).build());
            call.halfClose();
        }
    }

    private void lost(LogFailure why) {
        if (end()) {
            call.cancel("the coordinator has changed", null);
            listener.onEnd(StatusTranslator.toStatus(why));
        }
    }

    /** Marks the call as ended. Returns false if it was already. */
    private boolean end() {
        ListenerRegistration watch;
        synchronized (this) {
            if (over) {
                return false;
            }
            over = true;
            watch = leadership;
        }
        watch.close();
        return true;
    }

    private synchronized boolean isOver() {
        return over;
    }

    private final class Answers extends ClientCall.Listener<AttendResponse> {
        @Override
        public void onMessage(AttendResponse response) {
            if (!isOver()) {
                listener.onResponse(response.getResponse());
            }
            call.request(1);
        }

        @Override
        public void onClose(io.grpc.Status status, Metadata trailers) {
            if (end()) {
                listener.onEnd(
                        status.isOk()
                                ? Status.getDefaultInstance()
                                : LeaderErrorTranslator.ended(status, trailers, leader));
            }
        }
    }
}
