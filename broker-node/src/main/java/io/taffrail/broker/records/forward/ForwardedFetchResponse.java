// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.forward;

import io.grpc.MethodDescriptor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.taffrail.api.ReceivedMessage;
import io.taffrail.api.v1.FetchResponse;
import java.io.InputStream;
import java.util.List;

/**
 * Holds a Fetch response that this broker has received from a leader, and passes on to its client.
 * Only the header is decoded; the records stay encoded.
 *
 * @param header response without {@code records} and {@code batches}
 * @param content encoded {@code records} and {@code batches}; on the heap, so it need not be
 *     released
 */
record ForwardedFetchResponse(FetchResponse header, ByteBuf content) {
    /** The fields with records have the highest numbers, so they come last. */
    private static final int FIRST_CONTENT_FIELD = FetchResponse.RECORDS_FIELD_NUMBER;

    /** Marshaller for the responses in a message. Only reads, because brokers never send them. */
    static final MethodDescriptor.Marshaller<List<ForwardedFetchResponse>> MARSHALLER =
            new MethodDescriptor.Marshaller<>() {
                @Override
                public List<ForwardedFetchResponse> parse(InputStream stream) {
                    ReceivedMessage message = ReceivedMessage.read(stream);
                    return message.hasParts()
                            ? message.parts().stream().map(ForwardedFetchResponse::of).toList()
                            : List.of(of(message));
                }

                @Override
                public InputStream stream(List<ForwardedFetchResponse> answers) {
                    throw new UnsupportedOperationException("only reads");
                }
            };

    private static ForwardedFetchResponse of(ReceivedMessage message) {
        ReceivedMessage.Split<FetchResponse> parts =
                message.split(FetchResponse.parser(), field -> field >= FIRST_CONTENT_FIELD);
        return new ForwardedFetchResponse(parts.header(), Unpooled.wrappedBuffer(parts.content()));
    }
}
