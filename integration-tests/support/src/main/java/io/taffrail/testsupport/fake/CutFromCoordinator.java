// SPDX-License-Identifier: Apache-2.0
package io.taffrail.testsupport.fake;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;

/** Interceptor that refuses calls while {@link Misdeeds#reachesNoCoordinator} is set. */
record CutFromCoordinator(Misdeeds misdeeds) implements ServerInterceptor {
    @Override
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        if (!misdeeds.reachesNoCoordinator) {
            return next.startCall(call, headers);
        }
        misdeeds.refusedGroupCalls.incrementAndGet();
        StatusRuntimeException refusal =
                StatusTranslator.toException(
                        LogFailure.of(
                                LogError.LEADER_UNKNOWN, "the coordinator cannot be reached"));
        call.close(refusal.getStatus(), refusal.getTrailers());
        return new ServerCall.Listener<>() {};
    }
}
