// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.produce;

import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.AppendRequest;
import io.taffrail.api.v1.AppendResponse;
import io.taffrail.broker.replication.PartitionLookup;
import io.taffrail.broker.replication.PartitionQuery;
import io.taffrail.broker.trace.TraceContext;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.cluster.TopicImage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

/** Handler of Append. Checks the request, and chooses the partitions of its records. */
final class AppendHandler {
    private final ProduceServices services;
    private final OpenWrites writes;
    private final AtomicInteger keylessTurn = new AtomicInteger();

    AppendHandler(ProduceServices services, OpenWrites writes) {
        this.services = services;
        this.writes = writes;
    }

    UnaryCall<AppendRequest, AppendResponse> start(
            ServerCall<Inbound<AppendRequest>, AppendResponse> call,
            Metadata headers,
            CallerIds ids) {
        UnaryAnswer<AppendResponse> answer = new UnaryAnswer<>(call, services.observer());
        Deadline deadline = Context.current().getDeadline();
        TraceContext trace = TraceContext.of(headers);
        return UnaryCall.start(
                call,
                answer,
                message ->
                        answer.afterCheck(
                                ids.refusal(message.value().getProducerId()),
                                () -> handle(message, answer, deadline, trace)));
    }

    private void handle(
            Inbound.Message<AppendRequest> message,
            UnaryAnswer<AppendResponse> answer,
            Deadline deadline,
            TraceContext trace) {
        AppendTerms terms;
        try {
            terms = AppendTerms.of(message.value());
        } catch (RefusedException e) {
            answer.reject(StatusTranslator.toStatus(e.failure()));
            return;
        }
        services.observer().received(message.bytes());
        boolean large = message.bytes() >= services.limits().largeRequestBytes();
        Executor executor = large ? services.worker() : Runnable::run;
        AppendCall call =
                new AppendCall(services, writes, terms, answer, deadline, trace, executor);
        var unused =
                shares(message.value(), answer, executor)
                        .thenAccept(call::run)
                        .exceptionally(
                                thrown -> {
                                    answer.reject(thrown);
                                    return null;
                                });
    }

    /**
     * Assigns the records to partitions. Fails with a {@link RefusedException} if the topic does
     * not exist.
     */
    private CompletableFuture<List<AppendShare>> shares(
            AppendRequest request, UnaryAnswer<?> answer, Executor executor) {
        if (request.hasPartition()) {
            return CompletableFuture.completedFuture(List.of(everything(request)));
        }
        Optional<TopicImage> topic = topic(request.getTopic());
        if (topic.isPresent()) {
            return CompletableFuture.supplyAsync(() -> route(topic.get(), request), executor);
        }
        // The topic may be newer than this broker's metadata. Looking for a partition waits for
        // newer metadata.
        PartitionQuery first = query(request.getTopic(), 0, OptionalInt.empty());
        return answer.unlessCancelled(
                        services.partitions().find(first), PartitionLookup.Failed::new)
                .thenApplyAsync(lookup -> routeAfter(lookup, request), executor);
    }

    private static AppendShare everything(AppendRequest request) {
        return new AppendShare(
                query(request.getTopic(), request.getPartition(), leaderEpoch(request)),
                IntStream.range(0, request.getRecordsCount()).boxed().toList());
    }

    private static OptionalInt leaderEpoch(AppendRequest request) {
        return request.hasLeaderEpoch()
                ? OptionalInt.of(request.getLeaderEpoch())
                : OptionalInt.empty();
    }

    private static PartitionQuery query(String topic, int partition, OptionalInt leaderEpoch) {
        return new PartitionQuery(topic, partition, Optional.empty(), leaderEpoch);
    }

    private Optional<TopicImage> topic(String name) {
        return services.cluster()
                .image()
                .topic(name)
                .filter(topic -> !topic.partitions().isEmpty());
    }

    private List<AppendShare> route(TopicImage topic, AppendRequest request) {
        return RecordRouter.route(topic, request.getRecordsList(), keylessTurn.getAndIncrement());
    }

    private List<AppendShare> routeAfter(PartitionLookup lookup, AppendRequest request) {
        Optional<TopicImage> topic = topic(request.getTopic());
        if (topic.isEmpty()) {
            throw new CompletionException(new RefusedException(unknown(lookup)));
        }
        return route(topic.get(), request);
    }

    private static LogFailure unknown(PartitionLookup lookup) {
        return lookup instanceof PartitionLookup.Failed failed
                ? failed.failure()
                : LogFailure.of(LogError.UNKNOWN_TOPIC, "the topic does not exist");
    }
}
