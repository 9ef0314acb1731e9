// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.broker.transport.stream.ReceiveBuffers.Loan;
import java.util.Iterator;

/**
 * Holds a parsed request, or the reason why it was refused. If a marshaller throws, gRPC answers
 * UNKNOWN. So the error is returned as a value, and {@link MalformedRequests} answers the client.
 */
sealed interface RequestParseResult<Q> {
    /** Answer to a request that cannot be parsed. */
    Status MALFORMED =
            Status.INVALID_ARGUMENT.withDescription(
                    "the request is not a valid protobuf message of its type");

    /** Valid request. */
    record Parsed<Q>(Q request) implements RequestParseResult<Q> {}

    /** Request that cannot be parsed or is too large. */
    record Refused<Q>(StatusRuntimeException answer) implements RequestParseResult<Q> {}

    /**
     * Message with parts, each of which is parsed when its turn comes.
     *
     * @param heapBytes memory of all parts
     * @param loan must be ended when no further part is parsed
     */
    record Merged<Q>(Iterator<RequestParseResult<Q>> parts, long heapBytes, Loan loan)
            implements RequestParseResult<Q> {}

    /** Returns the request. If it is invalid, throws the answer to the client. */
    default Q orRefuse() {
        if (this instanceof Parsed<Q> parsed) {
            return parsed.request();
        }
        throw ((Refused<Q>) this).answer();
    }
}
