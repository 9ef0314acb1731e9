// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.service;

import io.grpc.MethodDescriptor;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.internal.v1.WriterRequest;
import io.taffrail.api.internal.v1.WriterResponse;
import io.taffrail.api.v1.CloseWriterRequest;
import io.taffrail.api.v1.CloseWriterResponse;
import io.taffrail.api.v1.OpenWriterRequest;
import io.taffrail.api.v1.OpenWriterResponse;
import io.taffrail.api.v1.TransactionServiceGrpc;
import io.taffrail.api.v1.Writer;
import io.taffrail.broker.coordinator.GroupRequestChecks;
import io.taffrail.broker.coordinator.GroupTopic;
import io.taffrail.broker.coordinator.WriterAccess;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.records.produce.TransactionWrites;
import io.taffrail.broker.records.trace.TraceContext;
import io.taffrail.broker.replication.api.PartitionLeader;
import io.taffrail.broker.replication.api.PartitionLocator;
import io.taffrail.broker.security.CallRights;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.broker.state.metadata.NoMetadataError;
import io.taffrail.broker.transactions.parts.OpenTransactionListing;
import io.taffrail.broker.transactions.parts.TransactionPartRouter;
import io.taffrail.broker.transport.connection.MethodDefinitions;
import io.taffrail.broker.transport.stream.StreamFailure;
import io.taffrail.model.Clock;
import io.taffrail.model.Futures;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Permission;
import io.taffrail.model.batch.WriterIds;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;

/**
 * Serves the transaction RPCs: TransactionService for clients, and the internal ShareService for
 * other brokers. It also asks the coordinators regularly about transactions that are still open in
 * the partitions that this broker leads. Thread-safe; no method blocks.
 */
public final class TransactionService {
    private final Environment environment;
    private final TransactionPartRouter leaders;
    private final OpenTransactionListing listing;
    private final OpenTransactionResolver inquiries;
    private final KafkaTransactionCalls staged;
    private final ClosedWriters closedWriters = new ClosedWriters();

    /**
     * Services of the broker that transactions use.
     *
     * @param inTransactions returns the partitions that this broker leads and that have open
     *     transactions
     */
    public record Environment(
            int brokerId,
            ClusterView cluster,
            PartitionLocator partitions,
            Supplier<List<PartitionLeader>> inTransactions,
            RequestForwarder forwarding,
            TransactionWrites writes,
            WriterAccess coordinators,
            Clock clock) {}

    private interface Handler<Q, R> {
        CompletableFuture<R> handle(Q request) throws RefusedException;
    }

    public TransactionService(Environment environment) {
        this.environment = environment;
        staged = new KafkaTransactionCalls(environment.writes, environment.coordinators);
        leaders =
                new TransactionPartRouter(
                        environment.cluster, environment.partitions, environment.forwarding);
        listing =
                new OpenTransactionListing(
                        environment.brokerId,
                        environment.inTransactions,
                        environment.cluster,
                        environment.forwarding,
                        environment.clock);
        inquiries =
                new OpenTransactionResolver(
                        environment.inTransactions, environment.coordinators, environment.clock);
    }

    /**
     * Asks the coordinators about open transactions. Call this several times a second, on one
     * thread.
     */
    public void tick() {
        inquiries.tick();
    }

    public List<ServerServiceDefinition> definitions() {
        TransactCalls transact =
                new TransactCalls(
                        environment.writes, leaders, environment.coordinators, closedWriters);
        TransactionAdminCalls operators =
                new TransactionAdminCalls(
                        listing, leaders, environment.coordinators, environment.cluster);
        return List.of(
                MethodDefinitions.service(
                        TransactionServiceGrpc.getServiceDescriptor(),
                        List.of(
                                method(TransactionServiceGrpc.getOpenWriterMethod(), this::open),
                                transactMethod(transact),
                                method(
                                        TransactionServiceGrpc.getAddToTransactionMethod(),
                                        staged::add),
                                method(
                                        TransactionServiceGrpc.getStagePositionsMethod(),
                                        staged::stage),
                                method(
                                        TransactionServiceGrpc.getEndTransactionMethod(),
                                        staged::end),
                                method(TransactionServiceGrpc.getCloseWriterMethod(), this::close),
                                method(
                                        TransactionServiceGrpc.getListTransactionsMethod(),
                                        operators::list),
                                method(
                                        TransactionServiceGrpc.getDescribeWritersMethod(),
                                        operators::describe),
                                method(
                                        TransactionServiceGrpc.getAbortTransactionMethod(),
                                        operators::abort))),
                listing.service(leaders));
    }

    private <Q, R> ServerMethodDefinition<?, ?> method(
            MethodDescriptor<Q, R> method, Handler<Q, R> handler) {
        return MethodDefinitions.unary(method, request -> answer(handler, request));
    }

    private ServerMethodDefinition<?, ?> transactMethod(TransactCalls calls) {
        return MethodDefinitions.unaryWithHeaders(
                TransactionServiceGrpc.getTransactMethod(),
                (request, headers) ->
                        answer(each -> calls.transact(each, TraceContext.of(headers)), request));
    }

    private <Q, R> CompletableFuture<R> answer(Handler<Q, R> handler, Q request) {
        return handle(handler, request)
                .exceptionallyCompose(thrown -> CompletableFuture.failedFuture(asStatus(thrown)));
    }

    private <Q, R> CompletableFuture<R> handle(Handler<Q, R> handler, Q request) {
        Optional<LogFailure> refusal = NoMetadataError.refusal(environment.cluster.image());
        try {
            return refusal.isPresent()
                    ? CompletableFuture.failedFuture(new RefusedException(refusal.get()))
                    : handler.handle(request);
        } catch (RefusedException | RejectedExecutionException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Converts an expected failure to the exception with its status. Returns others unchanged. */
    static Throwable asStatus(Throwable thrown) {
        Throwable cause = Futures.causeOf(thrown);
        if (cause instanceof RefusedException refused) {
            return StatusTranslator.toException(refused.failure());
        }
        return cause instanceof RejectedExecutionException
                ? StatusTranslator.toException(StreamFailure.noWorker())
                : cause;
    }

    private CompletableFuture<OpenWriterResponse> open(OpenWriterRequest request)
            throws RefusedException {
        GroupRequestChecks.check(request);
        if (request.getReplaces() != 0) {
            TransactionRequestChecks.checkId(request.getReplaces(), "replaces");
            environment.writes.requireOwn(request.getReplaces());
        }
        CallRights caller = CallRights.current();
        return environment
                .writes
                .newWriterId(GroupTopic.partitionOf(request.getGroupId()))
                .thenCompose(id -> openAs(id, request, caller))
                .whenComplete((opened, thrown) -> auditDenial(thrown, caller));
    }

    private CompletableFuture<OpenWriterResponse> openAs(
            long id, OpenWriterRequest request, CallRights caller) {
        Writer.Builder writer =
                Writer.newBuilder().setGroupId(request.getGroupId()).setProducerId(id);
        boolean mayAlter =
                caller.rights()
                        .get()
                        .allows(
                                Permission.onGroup(Operation.ALTER, request.getGroupId())
                                        .forTransactions());
        return ask(
                        writer.build(),
                        WriterRequest.newBuilder().setOpen(request).setMayAlter(mayAlter),
                        caller.principal())
                .thenApply(opened ->
                        OpenWriterResponse.newBuilder()
                                .setWriter(
                                        writer.setProducerId(
                                                opened.getOpenedBefore() == 0
                                                        ? id
                                                        : opened.getOpenedBefore()))
                                .setStaged(request.getStaged())
                                .setNameWasHeld(
                                        request.getStaged()
                                                && (opened.getNameWasHeld()
                                                        || opened.getOpenedBefore() != 0))
                                .build());
    }

    private static void auditDenial(Throwable thrown, CallRights caller) {
        Optional.ofNullable(thrown)
                .map(TransactionService::asStatus)
                .flatMap(StatusTranslator::fromException)
                .filter(why -> why.error() == LogError.ACCESS_DENIED)
                .ifPresent(caller.onRefusal());
    }

    private CompletableFuture<CloseWriterResponse> close(CloseWriterRequest request)
            throws RefusedException {
        TransactionRequestChecks.check(request.getWriter());
        environment.writes.requireOwn(request.getWriter().getProducerId());
        return ask(
                        request.getWriter(),
                        WriterRequest.newBuilder()
                                .setClose(request.getKeepName() ? "ABORTED" : "CLOSED"),
                        CallRights.current().principal())
                .thenApply(closed -> {
                    closedWriters.add(request.getWriter());
                    return CloseWriterResponse.newBuilder()
                            .setCommittedCount(closed.getCommittedCount())
                            .build();
                });
    }

    private CompletableFuture<WriterResponse> ask(
            Writer writer, WriterRequest.Builder request, Optional<String> principal) {
        return environment.coordinators.ask(
                WriterIds.coordinatorOf(writer.getProducerId()),
                request.setWriter(writer).build(),
                principal);
    }
}
