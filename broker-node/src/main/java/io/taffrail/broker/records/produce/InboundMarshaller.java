// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.grpc.MethodDescriptor;
import io.taffrail.api.ReceivedMessage;
import io.taffrail.api.SplitRequest;
import io.taffrail.broker.transport.stream.ReceiveBuffers.Loan;
import io.taffrail.broker.transport.stream.SplitRequestStream;
import java.io.InputStream;
import java.util.Optional;

/**
 * Parser of requests. Fields are views of the received bytes, so records are not copied again. That
 * copy is about half the cost of the standard marshaller for batches.
 *
 * <p>Returns a value for bytes that cannot be parsed. An exception would end the call with an
 * internal server error, although the client made the mistake.
 */
final class InboundMarshaller<T extends MessageLite>
        implements MethodDescriptor.Marshaller<InboundMessage<T>> {
    private final Parser<T> parser;

    InboundMarshaller(Parser<T> parser) {
        this.parser = parser;
    }

    @Override
    public InboundMessage<T> parse(InputStream stream) {
        return stream instanceof SplitRequestStream split
                ? parse(split.request().fields(), Optional.of(split.request()), split.loan())
                : parse(ReceivedMessage.read(stream), Optional.empty(), Loan.NONE);
    }

    private InboundMessage<T> parse(
            ReceivedMessage received, Optional<SplitRequest> split, Loan loan) {
        try {
            return new InboundMessage.Message<>(
                    received.parse(parser), received.bytes(), split, loan);
        } catch (InvalidProtocolBufferException e) {
            loan.end();
            return new InboundMessage.Malformed<>(e.getMessage());
        }
    }

    /** Throws an exception, because a server does not send requests. */
    @Override
    public InputStream stream(InboundMessage<T> value) {
        throw new UnsupportedOperationException("requests are only parsed here");
    }
}
