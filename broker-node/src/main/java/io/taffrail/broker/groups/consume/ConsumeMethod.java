// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.groups.consume;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.taffrail.api.v1.ConsumeRequest;
import io.taffrail.api.v1.ConsumeResponse;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.broker.transport.stream.StreamResponse;

/**
 * Defines the gRPC method GroupService.Consume, and starts a {@code ConsumeStream} for each call.
 * Its responses use the marshaller of Fetch, so records are sent in the same way.
 */
public final class ConsumeMethod {
    private ConsumeMethod() {}

    public static ServerMethodDefinition<ConsumeRequest, StreamResponse> definition(
            ConsumeEnvironment environment) {
        MethodDescriptor<ConsumeRequest, StreamResponse> method =
                GroupServiceGrpc.getConsumeMethod().toBuilder(
                                GroupServiceGrpc.getConsumeMethod().getRequestMarshaller(),
                                environment
                                        .fetch()
                                        .marshaller(ConsumeResponse.getDefaultInstance()))
                        .build();
        return ServerMethodDefinition.create(
                method, (call, headers) -> ConsumeStream.start(environment, call));
    }
}
