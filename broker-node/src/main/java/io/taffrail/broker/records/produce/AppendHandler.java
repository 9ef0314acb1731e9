// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.AppendResponse;
import io.taffrail.api.v1.NewRecord;
import io.taffrail.broker.records.trace.TraceContext;
import io.taffrail.broker.replication.api.PartitionQuery;
import io.taffrail.model.RefusedException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/**
 * Receives the calls of LogService.Append, which writes records to a topic with a single request.
 * It checks the request, chooses the partitions of its records, and starts an {@code AppendCall}.
 */
final class AppendHandler {
    private final ProduceServices services;
    private final OpenWriteCalls writes;
    private final AtomicInteger keylessTurn = new AtomicInteger();

    AppendHandler(ProduceServices services, OpenWriteCalls writes) {
        this.services = services;
        this.writes = writes;
    }

    UnaryRequestListener<AppendRequest, AppendResponse> start(
            ServerCall<InboundMessage<AppendRequest>, AppendResponse> call,
            Metadata headers,
            CallerProducerIds ids) {
        UnaryAnswer<AppendResponse> answer = new UnaryAnswer<>(call, services.observer());
        Deadline deadline = Context.current().getDeadline();
        TraceContext trace = TraceContext.of(headers);
        return UnaryRequestListener.start(
                call,
                answer,
                message -> {
                    try {
                        ValidatedAppend terms = ValidatedAppend.of(message.value());
                        answer.afterCheck(
                                ids.refusal(terms.producerId()),
                                () -> handle(terms, message.bytes(), answer, deadline, trace));
                    } catch (RefusedException e) {
                        answer.reject(StatusTranslator.toStatus(e.failure()));
                    }
                });
    }

    private void handle(
            ValidatedAppend terms,
            int bytes,
            UnaryAnswer<AppendResponse> answer,
            Deadline deadline,
            TraceContext trace) {
        services.observer().received(bytes);
        boolean large = bytes >= services.limits().largeRequestBytes();
        Executor executor = large ? services.worker() : Runnable::run;
        TopicAppender appends =
                new TopicAppender(
                        services, writes, terms, answer.cancellation(), deadline, trace, executor);
        AppendCall call = new AppendCall(services.cluster(), appends, terms, answer);
        var _ =
                shares(terms, answer, executor)
                        .thenCompose(call::run)
                        .exceptionally(thrown -> {
                            answer.reject(thrown);
                            return null;
                        });
    }

    /**
     * Assigns the records to partitions. Fails with a {@link RefusedException} if the topic does
     * not exist.
     */
    private CompletableFuture<List<PartitionAppend>> shares(
            ValidatedAppend terms, UnaryAnswer<?> answer, Executor executor) {
        AppendRequest request = terms.request();
        List<NewRecord> records = request.getRecordsList();
        if (request.hasPartition()) {
            List<Integer> all = IntStream.range(0, records.size()).boxed().toList();
            return CompletableFuture.completedFuture(
                    List.of(new PartitionAppend(terms.query(), all)));
        }
        if (terms.cursor().isPresent()) {
            AppendCursor cursor = terms.cursor().get();
            PartitionQuery last = cursor.query(request.getTopic(), cursor.partitionCount() - 1);
            return FreshTopicLookup.find(services, last, answer.cancellation())
                    .thenApplyAsync(topic -> RecordRouter.route(topic, records, cursor), executor);
        }
        return FreshTopicLookup.find(services, request.getTopic(), answer.cancellation())
                .thenApplyAsync(
                        topic -> RecordRouter.route(topic, records, keylessTurn.getAndIncrement()),
                        executor);
    }
}
