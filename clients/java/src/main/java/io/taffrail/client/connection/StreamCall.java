// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.taffrail.api.MessageParts;
import io.taffrail.model.HostPort;
import java.util.function.Consumer;

/**
 * Bidirectional stream to one broker. The next message is requested only when the handler of the
 * previous one has returned. For one thread at a time.
 *
 * @param <Q> type of the requests
 * @param <A> type of the responses
 */
public final class StreamCall<Q, A> {
    private final ClientCall<Q, A> call;
    private volatile int allowedPartsBytes;

    private StreamCall(ClientCall<Q, A> call) {
        this.call = call;
    }

    /**
     * Starts a call.
     *
     * @param headers headers of the request
     * @param onAnswer receives the responses from gRPC, one at a time
     * @param onEnd called by gRPC once when the stream has ended, also if the broker ended it
     *     normally. gRPC may call it while a method of this object is running.
     */
    public static <Q, A> StreamCall<Q, A> begin(
            BrokerChannels channels,
            HostPort address,
            ConnectionPurpose traffic,
            MethodDescriptor<Q, A> method,
            Metadata headers,
            Consumer<A> onAnswer,
            Consumer<RpcFailure> onEnd) {
        ClientCall<Q, A> call =
                channels.channel(address, traffic).newCall(method, CallOptions.DEFAULT);
        StreamCall<Q, A> begun = new StreamCall<>(call);
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata answered) {
                        begun.allowedPartsBytes = MessageParts.allowedBy(answered);
                    }

                    @Override
                    public void onMessage(A answer) {
                        onAnswer.accept(answer);
                        call.request(1);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        onEnd.accept(
                                status.isOk()
                                        ? RpcFailure.ended(address)
                                        : RpcFailure.of(status, trailers, address));
                    }
                },
                headers);
        call.request(1);
        return begun;
    }

    /** Returns {@link MessageParts#allowedBy} for the broker, which is 0 until it has answered. */
    public int allowedPartsBytes() {
        return allowedPartsBytes;
    }

    /** Sends a request. */
    public void send(Q message) {
        call.sendMessage(message);
    }

    /** Half-closes the stream: no more requests follow. */
    public void finish() {
        call.halfClose();
    }

    /** Cancels the call. */
    public void cancel(String why) {
        call.cancel(why, null);
    }
}
