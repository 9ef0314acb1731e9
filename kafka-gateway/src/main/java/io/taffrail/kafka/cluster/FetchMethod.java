// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.taffrail.api.ReceivedMessage;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import java.io.InputStream;

/** Fetch with responses whose records are views of the received bytes, which saves a copy. */
final class FetchMethod implements MethodDescriptor.Marshaller<FetchResponse> {
    private static final MethodDescriptor<FetchRequest, FetchResponse> GENERATED =
            LogServiceGrpc.getFetchMethod();
    static final MethodDescriptor<FetchRequest, FetchResponse> METHOD =
            GENERATED.toBuilder().setResponseMarshaller(new FetchMethod()).build();

    private FetchMethod() {}

    @Override
    public InputStream stream(FetchResponse response) {
        return GENERATED.streamResponse(response);
    }

    @Override
    public FetchResponse parse(InputStream stream) {
        try {
            return ReceivedMessage.read(stream).parse(FetchResponse.parser());
        } catch (InvalidProtocolBufferException e) {
            throw Status.INTERNAL
                    .withDescription("not a response of Fetch")
                    .withCause(e)
                    .asRuntimeException();
        }
    }
}
