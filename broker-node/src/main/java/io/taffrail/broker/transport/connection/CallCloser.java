// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import com.google.rpc.Status;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;

/**
 * Closes a gRPC server call together with the details of its status. The details travel in the
 * trailers, so closing the call with the status alone would lose them.
 */
public final class CallCloser {
    private CallCloser() {}

    /** Ends a call with the status {@code why}, which may be OK. */
    public static void with(ServerCall<?, ?> call, Status why) {
        if (why.getCode() == io.grpc.Status.Code.OK.value()) {
            call.close(io.grpc.Status.OK, new Metadata());
        } else {
            with(call, StatusTranslator.toException(why));
        }
    }

    /** Ends a call with a failure. */
    public static void with(ServerCall<?, ?> call, StatusRuntimeException failure) {
        call.close(failure.getStatus(), trailers(failure));
    }

    /** Returns the trailers to send with the status of a failure. */
    public static Metadata trailers(StatusRuntimeException failure) {
        Metadata trailers = failure.getTrailers();
        return trailers == null ? new Metadata() : trailers;
    }
}
