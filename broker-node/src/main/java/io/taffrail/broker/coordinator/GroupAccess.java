// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import com.google.rpc.Status;
import io.taffrail.api.v1.CommitRequest;
import io.taffrail.api.v1.CommitResponse;
import io.taffrail.api.v1.JoinRequest;
import io.taffrail.api.v1.JoinResponse;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Access to consumer groups for the streams that this broker serves. Works the same whether the
 * group's coordinator is on this broker or on another one. Thread-safe. No method blocks.
 */
public interface GroupAccess {
    /**
     * Makes a client a member of a group, or continues its membership. The caller must not wait for
     * an answer before it sends more.
     *
     * @param first request with {@code open}; an invalid one ends the link with INVALID_ARGUMENT,
     *     and fields named as in JoinRequest
     * @param listener receives the coordinator's messages
     * @param callbacks runs the calls of {@code listener}; must run one task at a time, in order
     */
    MemberLink join(JoinRequest first, MemberClient caller, Listener listener, Executor callbacks);

    /**
     * Stores positions of a group. Completes once they are committed. Fails with a {@link
     * io.grpc.StatusRuntimeException}, for example with LEADER_UNKNOWN during a failover of the
     * coordinator; the caller may then send the request again.
     *
     * @param principal proven name of the client, if it has one (G17)
     */
    CompletableFuture<CommitResponse> commit(CommitRequest request, Optional<String> principal);

    /** Receiver of the coordinator's messages to one member. */
    interface Listener {
        /**
         * Called with each message, in order. An empty one is a heartbeat: the member must answer
         * it with an empty request, as JoinRequest says.
         */
        void onResponse(JoinResponse response);

        /**
         * Called when the coordinator has ended the membership or the stream, or when it was lost.
         * No other call follows. Not called after the member has ended its {@link MemberLink}.
         *
         * @param why OK after a request with {@code leave}. With the code UNAVAILABLE, the member
         *     may still own its partitions, and joins again with {@code owned}
         */
        void onEnd(Status why);
    }

    /**
     * Connection between a member and its coordinator. Thread-safe. Calls after its end have no
     * effect.
     */
    interface MemberLink {
        /** Returns whether another request would leave without being queued here. */
        boolean isReady();

        /** Sends a request to the coordinator. Requests arrive in the order of these calls. */
        void send(JoinRequest request);

        /**
         * Ends the link because the client's connection is closed. The member is then disconnected:
         * its partitions stay reserved for {@code rejoin_timeout_ms} (G4).
         */
        void disconnect();

        /**
         * Ends the link although the client may still run, for example because this broker stops.
         * The member is then missing: its partitions stay reserved for the session timeout (G4).
         */
        void abandon();

        /**
         * Ends the link because this broker has ended the client's stream and asked it to
         * reconnect. The partitions stay reserved for at least the session timeout, and the member
         * can return under its name without a grant to show (G11).
         */
        void dismiss();
    }
}
