// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.fake;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.ClusterIdHeader;
import io.taffrail.api.StatusTranslator;

/** Interceptor that refuses calls for another cluster and names its own, as a node does. */
final class FakeClusterIdCheck implements ServerInterceptor {
    private final FakeCluster cluster;

    FakeClusterIdCheck(FakeCluster cluster) {
        this.cluster = cluster;
    }

    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        String own = cluster.id();
        String expected = headers.get(ClusterIdHeader.KEY);
        if (expected != null && !expected.equals(own)) {
            StatusRuntimeException refusal =
                    StatusTranslator.toException(ClusterIdHeader.mismatch(expected, own));
            call.close(refusal.getStatus(), refusal.getTrailers());
            return new ServerCall.Listener<>() {};
        }
        return next.startCall(
                new SimpleForwardingServerCall<>(call) {
                    @Override
                    public void sendHeaders(Metadata response) {
                        response.put(ClusterIdHeader.KEY, own);
                        super.sendHeaders(response);
                    }
                },
                headers);
    }
}
