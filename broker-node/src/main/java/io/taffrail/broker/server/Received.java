// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.server;

import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.InputStream;

/**
 * Result of parsing a request. If a marshaller throws, gRPC answers UNKNOWN. Therefore the error is
 * returned as a value, and {@link MalformedRequests} answers the client.
 */
sealed interface Received<Q> {
    /** Answer to a request that cannot be parsed. */
    Status MALFORMED =
            Status.INVALID_ARGUMENT.withDescription(
                    "the request is not a valid protobuf message of its type");

    /** Valid request. */
    record Parsed<Q>(Q request) implements Received<Q> {}

    /** Request that cannot be parsed or is too large. */
    record Refused<Q>(StatusRuntimeException answer) implements Received<Q> {}

    /** Returns the request. If it is invalid, throws the answer to the client. */
    default Q orRefuse() {
        if (this instanceof Parsed<Q> parsed) {
            return parsed.request();
        }
        throw ((Refused<Q>) this).answer();
    }

    /**
     * Returns a marshaller that reads like that of the method but returns errors instead of
     * throwing them.
     *
     * @param maxBytes maximum size of a request after decompression
     */
    static <Q> Marshaller<Received<Q>> marshaller(MethodDescriptor<Q, ?> method, int maxBytes) {
        Marshaller<Q> generated = method.getRequestMarshaller();

        return new Marshaller<>() {
            @Override
            public InputStream stream(Received<Q> value) {
                return generated.stream(value.orRefuse());
            }

            @Override
            public Received<Q> parse(InputStream stream) {
                try {
                    return new Parsed<>(
                            generated.parse(RequestSize.limited(stream, method, maxBytes)));
                } catch (StatusRuntimeException e) {
                    return new Refused<>(
                            e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED
                                    ? e
                                    : MALFORMED.asRuntimeException());
                }
            }
        };
    }
}
