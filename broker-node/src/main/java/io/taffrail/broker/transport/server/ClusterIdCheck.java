// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.taffrail.api.ClusterIdHeader;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.transport.connection.CallCloser;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Interceptor that refuses calls which are meant for another cluster, and names this cluster in the
 * headers of responses. Thread-safe.
 */
final class ClusterIdCheck implements ServerInterceptor {
    private final Supplier<Optional<String>> clusterId;

    ClusterIdCheck(Supplier<Optional<String>> clusterId) {
        this.clusterId = clusterId;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        Optional<LogFailure> refusal =
                Optional.ofNullable(headers.get(ClusterIdHeader.KEY)).flatMap(this::refusal);
        if (refusal.isPresent()) {
            CallCloser.with(call, StatusTranslator.toException(refusal.get()));
            return new ServerCall.Listener<>() {};
        }
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    public void sendHeaders(Metadata response) {
                        clusterId.get().ifPresent(own -> response.put(ClusterIdHeader.KEY, own));
                        super.sendHeaders(response);
                    }
                },
                headers);
    }

    private Optional<LogFailure> refusal(String expected) {
        Optional<String> own = clusterId.get();
        if (own.isEmpty()) {
            return Optional.of(
                    LogFailure.of(
                            LogError.LEADER_UNKNOWN,
                            "this node has not joined a cluster yet; retry, or use another broker"));
        }
        return own.filter(id -> !id.equalsIgnoreCase(expected))
                .map(id -> ClusterIdHeader.mismatch(expected, id));
    }
}
