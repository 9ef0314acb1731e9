// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.planted;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.taffrail.api.internal.v1.ControllerServiceGrpc;
import io.taffrail.api.internal.v1.ReportReplicaResponse;

/** Answers brokers' reports of damaged replicas without processing them. */
public final class SwallowedReports implements ServerInterceptor {
    @Override
    @SuppressWarnings("unchecked") // safe, because only the reports' own answers are sent
    public <Q, R> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, R> call, Metadata headers, ServerCallHandler<Q, R> next) {
        String method = call.getMethodDescriptor().getFullMethodName();
        if (!method.equals(ControllerServiceGrpc.getReportReplicaMethod().getFullMethodName())) {
            return next.startCall(call, headers);
        }
        call.request(2);
        call.sendHeaders(new Metadata());
        call.sendMessage((R) ReportReplicaResponse.getDefaultInstance());
        call.close(Status.OK, new Metadata());
        return new ServerCall.Listener<>() {};
    }
}
