// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import io.grpc.MethodDescriptor;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.taffrail.api.internal.v1.ReplicaServiceGrpc;
import io.taffrail.api.internal.v1.ReplicateRequest;
import io.taffrail.api.internal.v1.ReplicateResponse;
import io.taffrail.broker.transport.stream.EntrySource;
import io.taffrail.broker.transport.stream.InjectingAllocator;
import io.taffrail.broker.transport.stream.ResponseMemoryBudget;
import io.taffrail.broker.transport.stream.StreamResponse;
import io.taffrail.broker.transport.stream.StreamResponseMarshaller;
import io.taffrail.broker.transport.stream.ZeroCopy;
import java.util.Optional;

/**
 * Implements the leader's side of replication: the gRPC service ReplicaService, which starts a
 * {@code ReplicaFeed} for each stream that a follower opens. May run on event loops, because only
 * the {@linkplain FeedEnvironment#readers() readers} block.
 */
public final class ReplicaFeeds {
    private final FeedServices services;
    private final Optional<InjectingAllocator> allocator;

    /**
     * Creates the leader's side of replication.
     *
     * @param allocator allocator of the server's connections; empty to copy always
     */
    public ReplicaFeeds(
            FeedEnvironment environment,
            Optional<InjectingAllocator> allocator,
            ZeroCopy zeroCopy) {
        this.allocator = allocator;
        EntrySource source = allocator.map(EntrySource::direct).orElseGet(EntrySource::heap);
        // Needs no limit, because the followers' credit and gRPC's buffers already limit the bytes.
        ResponseMemoryBudget held = new ResponseMemoryBudget(Long.MAX_VALUE, change -> {});
        this.services =
                new FeedServices(environment, new FeedReads(source, zeroCopy), zeroCopy, held);
    }

    /** Returns the bytes of all runs that are not sent yet. */
    public long heldBytes() {
        return services.held().heldBytes();
    }

    public ServerServiceDefinition service() {
        ServiceDescriptor named = ReplicaServiceGrpc.getServiceDescriptor();
        MethodDescriptor<ReplicateRequest, StreamResponse> method =
                ReplicaServiceGrpc.getReplicateMethod().toBuilder(
                                ReplicaServiceGrpc.getReplicateMethod().getRequestMarshaller(),
                                new StreamResponseMarshaller(
                                        ReplicateResponse.getDefaultInstance(), allocator))
                        .build();
        ServiceDescriptor descriptor =
                ServiceDescriptor.newBuilder(named.getName())
                        .setSchemaDescriptor(named.getSchemaDescriptor())
                        .addMethod(method)
                        .build();
        return ServerServiceDefinition.builder(descriptor)
                .addMethod(method, (call, headers) -> ReplicaFeed.start(services, call, headers))
                .build();
    }
}
