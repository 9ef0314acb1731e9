// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.taffrail.api.v1.FetchRequest;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.LogServiceGrpc;
import java.io.IOException;
import java.io.InputStream;

/**
 * Defines the gRPC method Fetch with a parser that reads each response into one array. The records
 * of the batches are views of this array, so they are copied from the network once and not again.
 */
public final class FetchMethod {
    public static final MethodDescriptor<FetchRequest, FetchResponse> METHOD =
            LogServiceGrpc.getFetchMethod().toBuilder(
                            LogServiceGrpc.getFetchMethod().getRequestMarshaller(),
                            new Aliasing(LogServiceGrpc.getFetchMethod().getResponseMarshaller()))
                    .build();

    private FetchMethod() {}

    private record Aliasing(MethodDescriptor.Marshaller<FetchResponse> usual)
            implements MethodDescriptor.Marshaller<FetchResponse> {
        @Override
        public InputStream stream(FetchResponse value) {
            return usual.stream(value);
        }

        @Override
        public FetchResponse parse(InputStream stream) {
            try {
                return ReceivedMessage.read(stream).parse(FetchResponse.parser());
            } catch (IOException e) {
                throw Status.INTERNAL
                        .withDescription("the response cannot be parsed")
                        .withCause(e)
                        .asRuntimeException();
            }
        }
    }
}
