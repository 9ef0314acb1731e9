// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.server;

import com.google.common.collect.Iterators;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.Parts;
import io.taffrail.api.ReceivedMessage;
import io.taffrail.api.StatusTranslator;
import io.taffrail.model.LogFailure;
import java.io.InputStream;
import java.util.Iterator;
import java.util.List;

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

    /**
     * Message with parts, each of which is parsed when its turn comes.
     *
     * @param heapBytes memory of all parts
     */
    record Merged<Q>(Iterator<Received<Q>> parts, long heapBytes) implements Received<Q> {}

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

        boolean takesParts = RequestParts.areTakenBy(method);
        return new Marshaller<>() {
            @Override
            public InputStream stream(Received<Q> value) {
                return generated.stream(value.orRefuse());
            }

            @Override
            public Received<Q> parse(InputStream stream) {
                try {
                    ReceivedMessage message = RequestSize.limited(stream, method, maxBytes);
                    return takesParts && message.hasParts() ? split(message) : parse(message);
                } catch (StatusRuntimeException e) {
                    return refused(e);
                }
            }

            private Received<Q> parse(ReceivedMessage message) {
                try {
                    return new Parsed<>(generated.parse(message.asStream()));
                } catch (StatusRuntimeException e) {
                    return refused(e);
                }
            }

            private Received<Q> split(ReceivedMessage message) {
                int bytes = message.bytes().size();
                if (bytes > Parts.MAX_BYTES) {
                    return new Refused<>(
                            StatusTranslator.toException(
                                    LogFailure.invalidArgument(
                                            "parts",
                                            "must not exceed the "
                                                    + Parts.MAX_BYTES
                                                    + " bytes of the header taffrail-parts")));
                }
                List<ReceivedMessage> parts = message.parts();
                return new Merged<>(
                        Iterators.transform(parts.iterator(), this::parse),
                        bytes + (long) RequestParts.PART_BYTES * parts.size());
            }

            private Received<Q> refused(StatusRuntimeException e) {
                return new Refused<>(
                        e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED
                                ? e
                                : MALFORMED.asRuntimeException());
            }
        };
    }
}
