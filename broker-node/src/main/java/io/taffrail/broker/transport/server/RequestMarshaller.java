// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import com.google.common.collect.Iterators;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.Marshaller;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.taffrail.api.MessageParts;
import io.taffrail.api.ProduceFrame;
import io.taffrail.api.ReceivedMessage;
import io.taffrail.api.SplitRequest;
import io.taffrail.api.StatusTranslator;
import io.taffrail.broker.transport.stream.ReceiveBuffers;
import io.taffrail.broker.transport.stream.ReceiveBuffers.Lent;
import io.taffrail.broker.transport.stream.ReceiveBuffers.Loan;
import io.taffrail.broker.transport.stream.SplitRequestStream;
import io.taffrail.model.LogFailure;
import java.io.InputStream;
import java.util.List;
import java.util.Optional;

/**
 * Parses incoming gRPC requests with their method's own marshaller, within the limits of {@link
 * RequestSizeLimit}. It returns errors instead of throwing them, so that {@code MalformedRequests}
 * can answer with the right status. The records of Produce stay off the heap. Thread-safe.
 */
final class RequestMarshaller<Q> implements Marshaller<RequestParseResult<Q>> {
    private final MethodDescriptor<Q, ?> method;
    private final ReceiveBuffers buffers;
    private final boolean takesParts;
    private final boolean isProduce;

    RequestMarshaller(MethodDescriptor<Q, ?> method, ReceiveBuffers buffers) {
        this.method = method;
        this.buffers = buffers;
        this.takesParts = RequestSplitter.areTakenBy(method);
        this.isProduce = method.getFullMethodName().equals(ProduceFrame.METHOD.getFullMethodName());
    }

    @Override
    public InputStream stream(RequestParseResult<Q> value) {
        return method.streamRequest(value.orRefuse());
    }

    @Override
    public RequestParseResult<Q> parse(InputStream stream) {
        RequestSizeLimit size = RequestSizeLimit.ofCurrentCall();
        try {
            InputStream limited = size.limited(stream);
            Optional<SplitRequest> local = ProduceFrame.splitOf(limited);
            if (local.isPresent()) {
                return parseSplit(local.get(), Loan.NONE, size);
            }
            Lent lent =
                    isProduce
                            ? buffers.read(limited)
                            : new Lent(ReceivedMessage.read(limited), Loan.NONE);
            try {
                if (takesParts && lent.message().hasParts()) {
                    return merged(lent, size);
                }
                return lent.loan().isNone()
                        ? parseWhole(lent.message(), size)
                        : parseView(lent.message(), lent.loan(), size);
            } finally {
                lent.loan().end();
            }
        } catch (StatusRuntimeException e) {
            return refused(e);
        }
    }

    private RequestParseResult<Q> merged(Lent lent, RequestSizeLimit size) {
        int bytes = lent.message().size();
        if (bytes > MessageParts.MAX_BYTES) {
            return new RequestParseResult.Refused<>(
                    StatusTranslator.toException(
                            LogFailure.invalidArgument(
                                    "parts",
                                    "must not exceed the "
                                            + MessageParts.MAX_BYTES
                                            + " bytes of the header taffrail-parts")));
        }
        List<ReceivedMessage> parts = lent.message().partViews();
        Loan loan = lent.loan().share();
        return new RequestParseResult.Merged<>(
                Iterators.transform(parts.iterator(), part -> parseView(part, loan, size)),
                bytes + (long) RequestSplitter.PART_BYTES * parts.size(),
                loan);
    }

    /**
     * Parses a request that shares its memory. The result keeps at most a loan, and never a larger
     * array alive, because its receiver counts only its size.
     */
    private RequestParseResult<Q> parseView(
            ReceivedMessage view, Loan loan, RequestSizeLimit size) {
        try {
            Optional<SplitRequest> split = loan.isNone() ? Optional.empty() : SplitRequest.of(view);
            return split.isPresent()
                    ? parseSplit(split.get(), loan, size)
                    : parseWhole(view.copy(), size);
        } catch (StatusRuntimeException e) {
            return refused(e);
        }
    }

    private RequestParseResult<Q> parseSplit(
            SplitRequest request, Loan loan, RequestSizeLimit size) {
        size.admit(request.fields(), method);
        return new RequestParseResult.Parsed<>(
                method.parseRequest(new SplitRequestStream(request, loan.share())));
    }

    private RequestParseResult<Q> parseWhole(ReceivedMessage request, RequestSizeLimit size) {
        size.admit(request, method);
        return new RequestParseResult.Parsed<>(method.parseRequest(request.asStream()));
    }

    private RequestParseResult<Q> refused(StatusRuntimeException e) {
        return new RequestParseResult.Refused<>(
                e.getStatus().getCode() == Status.Code.RESOURCE_EXHAUSTED
                        ? e
                        : RequestParseResult.MALFORMED.asRuntimeException());
    }
}
