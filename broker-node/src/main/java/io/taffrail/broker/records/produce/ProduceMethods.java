// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.ProduceRequest;
import io.taffrail.broker.security.CallRights;
import java.util.concurrent.CompletableFuture;

/**
 * Defines the methods of LogService that write: Produce, Append and InitProducer. It also gives
 * transactions and the broker's own appends their way to write, and finishes all writes when the
 * broker stops. The handlers run on the transport's threads and never block, so the server should
 * have no executor of its own.
 */
public final class ProduceMethods {
    private final ProduceServices services;
    private final OpenWriteCalls writes = new OpenWriteCalls();
    private final AppendHandler append;
    private final InitProducerHandler initProducer;
    private final AllocatedProducerIds allocated;
    private final TransactionWrites transactions;

    public ProduceMethods(ProduceServices services) {
        this.services = services;
        this.allocated =
                new AllocatedProducerIds(services.controller(), services.timer(), services.clock());
        this.append = new AppendHandler(services, writes);
        ProducerIdAllocator ids =
                new ProducerIdAllocator(
                        services.controller(),
                        services.limits().producerIdTimeout(),
                        () -> services.cluster().image().tiers().backups().firstProducerId());
        this.initProducer = new InitProducerHandler(ids, services);
        this.transactions = new TransactionWrites(services, writes, ids, this::callerIds);
    }

    public ServerMethodDefinition<?, ?> produce() {
        return ServerMethodDefinition.create(
                reading(LogServiceGrpc.getProduceMethod(), ProduceRequest.parser()),
                (call, headers) -> ProduceStreamHandler.start(call, services, writes, callerIds()));
    }

    public ServerMethodDefinition<?, ?> append() {
        return ServerMethodDefinition.create(
                reading(LogServiceGrpc.getAppendMethod(), AppendRequest.parser()),
                (call, headers) -> append.start(call, headers, callerIds()));
    }

    public ServerMethodDefinition<?, ?> initProducer() {
        return ServerMethodDefinition.create(
                reading(LogServiceGrpc.getInitProducerMethod(), InitProducerRequest.parser()),
                (call, headers) -> initProducer.start(call, callerIds()));
    }

    private CallerProducerIds callerIds() {
        return new CallerProducerIds(CallRights.current(), allocated, services.cluster());
    }

    /** Returns the appends that need no client's call. */
    public InternalAppends own() {
        return new InternalAppends(services, writes);
    }

    /** Returns what TransactionService needs of the writes. */
    public TransactionWrites transactions() {
        return transactions;
    }

    /**
     * Stops appending to logs of this broker. Completes when clients have the answers to everything
     * that was appended, and never fails. Must be called before the leaderships end, because
     * afterwards this broker cannot know whether a record is committed.
     */
    public CompletableFuture<Void> finishWrites() {
        return writes.finish();
    }

    /** Returns the method with {@link InboundMarshaller} as its parser of requests. */
    private static <Q extends MessageLite, R> MethodDescriptor<InboundMessage<Q>, R> reading(
            MethodDescriptor<Q, R> method, Parser<Q> parser) {
        return method.toBuilder(new InboundMarshaller<>(parser), method.getResponseMarshaller())
                .build();
    }
}
