// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.taffrail.api.ClusterIdHeader;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.ListTopicsRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.WatchTopicsRequest;
import io.taffrail.api.v1.WatchTopicsResponse;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Request for the cluster id of a broker, with calls that need no permission. Older brokers do not
 * send it as a header, but in WatchTopics. That call names a listed topic if there is one, so that
 * the audit log gets no refusal.
 */
final class ClusterIdQuery {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    /** Name to watch if no topic is listed. It need not exist. */
    private static final String ANY_TOPIC = "taffrail-cluster-id";

    private final Channel channel;
    private final CompletableFuture<Optional<String>> id = new CompletableFuture<>();

    private ClusterIdQuery(Channel channel) {
        this.channel = channel;
    }

    /**
     * Completes with the id, or with empty if the server has neither method and so is no broker.
     */
    static CompletableFuture<Optional<String>> ask(Channel channel) {
        ClusterIdQuery query = new ClusterIdQuery(channel);
        query.list();
        return query.id;
    }

    private void list() {
        call(
                AdminServiceGrpc.getListTopicsMethod(),
                ListTopicsRequest.newBuilder().setPageSize(1).build(),
                listed ->
                        watch(
                                listed.getTopicsCount() == 0
                                        ? ANY_TOPIC
                                        : listed.getTopics(0).getTopic()),
                () -> watch(ANY_TOPIC));
    }

    private void watch(String topic) {
        if (id.isDone()) {
            return;
        }
        ClientCall<?, ?> watch =
                call(
                        LogServiceGrpc.getWatchTopicsMethod(),
                        WatchTopicsRequest.newBuilder().addTopics(topic).build(),
                        this::onMetadata,
                        () -> id.complete(Optional.empty()));
        var unused =
                id.whenComplete((found, failure) -> watch.cancel("one response is enough", null));
    }

    private void onMetadata(WatchTopicsResponse metadata) {
        if (metadata.getClusterId().isEmpty()) {
            id.completeExceptionally(
                    Status.UNAVAILABLE
                            .withDescription("the broker does not know its cluster yet")
                            .asRuntimeException());
        } else {
            id.complete(Optional.of(metadata.getClusterId()));
        }
    }

    private <Q, A> ClientCall<Q, A> call(
            MethodDescriptor<Q, A> method,
            Q request,
            Consumer<A> onAnswer,
            Runnable onUnknownMethod) {
        ClientCall<Q, A> call =
                channel.newCall(
                        method,
                        CallOptions.DEFAULT.withDeadlineAfter(
                                PATIENCE.toNanos(), TimeUnit.NANOSECONDS));
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onHeaders(Metadata headers) {
                        if (headers.containsKey(ClusterIdHeader.KEY)) {
                            id.complete(Optional.of(headers.get(ClusterIdHeader.KEY)));
                        }
                    }

                    @Override
                    public void onMessage(A answer) {
                        onAnswer.accept(answer);
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        if (status.getCode() == Status.Code.UNIMPLEMENTED) {
                            onUnknownMethod.run();
                        } else if (!status.isOk()) {
                            id.completeExceptionally(status.asRuntimeException(trailers));
                        }
                    }
                },
                new Metadata());
        call.request(1);
        call.sendMessage(request);
        call.halfClose();
        return call;
    }
}
