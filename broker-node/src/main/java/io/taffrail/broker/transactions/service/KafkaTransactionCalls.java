// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transactions.service;

import io.taffrail.api.internal.v1.WriterRequest;
import io.taffrail.api.internal.v1.WriterResponse;
import io.taffrail.api.v1.AddToTransactionRequest;
import io.taffrail.api.v1.AddToTransactionResponse;
import io.taffrail.api.v1.EndTransactionRequest;
import io.taffrail.api.v1.EndTransactionResponse;
import io.taffrail.api.v1.StagePositionsRequest;
import io.taffrail.api.v1.StagePositionsResponse;
import io.taffrail.api.v1.Writer;
import io.taffrail.broker.coordinator.GroupTopic;
import io.taffrail.broker.coordinator.WriterAccess;
import io.taffrail.broker.records.produce.TransactionWrites;
import io.taffrail.broker.security.CallRights;
import io.taffrail.model.RefusedException;
import io.taffrail.model.batch.WriterIds;
import java.util.concurrent.CompletableFuture;

/**
 * Handles the TransactionService methods for Kafka's transactions, which span several requests:
 * AddToTransaction, StagePositions and EndTransaction. It checks each request, and passes it to the
 * responsible coordinator. Thread-safe; no method blocks.
 */
record KafkaTransactionCalls(TransactionWrites writes, WriterAccess coordinators) {

    private CompletableFuture<WriterResponse> ask(
            int coordinator, Writer writer, WriterRequest.Builder request) throws RefusedException {
        if (!request.hasEnd()) { // a job may repeat its last commit as another user (K17)
            writes.requireOwn(writer.getProducerId());
        }
        return coordinators.ask(
                coordinator, request.setWriter(writer).build(), CallRights.current().principal());
    }

    CompletableFuture<AddToTransactionResponse> add(AddToTransactionRequest request)
            throws RefusedException {
        TransactionRequestChecks.check(request);
        return ask(
                        WriterIds.coordinatorOf(request.getWriter().getProducerId()),
                        request.getWriter(),
                        WriterRequest.newBuilder().setAdd(request))
                .thenApply(added ->
                        AddToTransactionResponse.newBuilder().setNumber(added.getNumber()).build());
    }

    CompletableFuture<StagePositionsResponse> stage(StagePositionsRequest request)
            throws RefusedException {
        TransactionRequestChecks.check(request);
        return ask(
                        GroupTopic.partitionOf(request.getCommit().getGroupId()),
                        request.getWriter(),
                        WriterRequest.newBuilder().setStage(request.getCommit()))
                .thenApply(staged ->
                        StagePositionsResponse.newBuilder().setCommit(staged.getStaged()).build());
    }

    CompletableFuture<EndTransactionResponse> end(EndTransactionRequest request)
            throws RefusedException {
        TransactionRequestChecks.check(request.getWriter());
        return ask(
                        WriterIds.coordinatorOf(request.getWriter().getProducerId()),
                        request.getWriter(),
                        WriterRequest.newBuilder().setEnd(request))
                .thenApply(ended ->
                        EndTransactionResponse.newBuilder()
                                .setCommitted(ended.getCommitted())
                                .build());
    }
}
