// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.grpc.StatusRuntimeException;
import io.taffrail.api.StatusTranslator;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.ListOffsetsResponse;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.api.v1.Routing;
import io.taffrail.broker.replication.api.PartitionLookup;
import io.taffrail.broker.transport.stream.StreamFailure;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * ListOffsets call of a client or of this broker itself. Finds all leaders at the same time, and
 * forwards queries for partitions that this broker does not lead. Reads the logs for one query
 * after the other, so that a call with many queries does not occupy all readers.
 */
final class ListOffsetsCall {
    private static final Logger LOG = LoggerFactory.getLogger(ListOffsetsCall.class);
    private static final int MAX_QUERIES = 10_000;

    private final FetchEnvironment environment;
    private final BooleanSupplier isCancelled;
    private final LeadershipCheck leaderships;

    /**
     * Answers, in the order of the queries. Completed when known, or when this broker can answer.
     */
    private final List<CompletableFuture<Supplier<OffsetResult>>> answers = new ArrayList<>();

    private CompletableFuture<?> lastRead =
            CompletableFuture.completedFuture(null); // guarded by this

    /**
     * Creates a call.
     *
     * @param isCancelled returns whether the answer is no longer needed
     */
    ListOffsetsCall(FetchEnvironment environment, BooleanSupplier isCancelled) {
        this.environment = environment;
        this.isCancelled = isCancelled;
        this.leaderships = new LeadershipCheck(environment);
    }

    /**
     * Starts the call. The future completes on a reader, or fails with the exception for the
     * client.
     */
    CompletableFuture<ListOffsetsResponse> begin(ListOffsetsRequest request)
            throws RefusedException {
        RequestFields.requireKnown("isolation", request.getIsolationValue(), 2);
        RequestFields.requireKnown("routing", request.getRoutingValue(), 2);
        int count = request.getQueriesCount();
        if (count < 1 || count > MAX_QUERIES) {
            throw RefusedException.invalidArgument(
                    "queries",
                    "there must be 1 to %d, but there are %d".formatted(MAX_QUERIES, count));
        }
        OffsetForwarding elsewhere = new OffsetForwarding(environment.forwarding(), request);
        List<CompletableFuture<?>> found = new ArrayList<>();
        for (OffsetQuery asked : request.getQueriesList()) {
            found.add(look(asked, request, elsewhere));
        }
        return all(found)
                .thenRun(elsewhere::send)
                .thenRun(leaderships::send)
                .thenCompose(sent -> all(answers))
                .thenApplyAsync(done -> answer(), environment.readers())
                .exceptionallyCompose(
                        thrown -> CompletableFuture.failedFuture(ListOffsetsCall.failure(thrown)));
    }

    private static CompletableFuture<Void> all(List<? extends CompletableFuture<?>> futures) {
        return CompletableFuture.allOf(futures.toArray(new CompletableFuture<?>[0]));
    }

    private CompletableFuture<?> look(
            OffsetQuery asked, ListOffsetsRequest request, OffsetForwarding elsewhere) {
        boolean mayForward = request.getRouting() != Routing.ROUTING_DIRECT_ONLY;
        CompletableFuture<Supplier<OffsetResult>> answer = new CompletableFuture<>();
        answers.add(answer);
        try {
            OffsetLookup lookup = OffsetLookup.of(asked);
            return environment
                    .partitions()
                    .find(lookup.query())
                    .thenAccept(found ->
                            found.withForwarding(mayForward)
                                    .handle(
                                            here -> answerIfLeading(lookup, here, request, answer),
                                            leader -> elsewhere.add(leader, asked, answer),
                                            failure -> refuse(asked, failure, answer)));
        } catch (RefusedException e) {
            refuse(asked, e.failure(), answer);
            return answer;
        }
    }

    private void answerIfLeading(
            OffsetLookup lookup,
            PartitionLookup.Here here,
            ListOffsetsRequest request,
            CompletableFuture<Supplier<OffsetResult>> answer) {
        ReadableLog log = ReadableLog.of(here, request.getIsolation());
        if (request.getAllowStale() || !lookup.dependsOnEnd()) {
            answerHere(lookup, log, answer);
            return;
        }
        var _ =
                leaderships
                        .add(log)
                        .thenAccept(confirmed -> {
                            if (confirmed) {
                                answerHere(lookup, log, answer);
                            } else {
                                refuse(lookup.asked(), ReadErrors.unconfirmedLeader(log), answer);
                            }
                        })
                        .exceptionally(thrown -> {
                            answer.completeExceptionally(thrown);
                            return null;
                        });
    }

    private synchronized void answerHere(
            OffsetLookup lookup,
            ReadableLog log,
            CompletableFuture<Supplier<OffsetResult>> answer) {
        if (!lookup.readsDisk()) {
            answer.complete(() -> lookup.findEnd(log));
            return;
        }
        CompletableFuture<OffsetResult> read =
                lastRead.thenComposeAsync(
                        before ->
                                isCancelled.getAsBoolean()
                                        ? CompletableFuture.completedFuture(
                                                OffsetResult.getDefaultInstance())
                                        : lookup.findRecord(log, Runnable::run),
                        log.queues().reads(environment.readers()));
        lastRead = read.whenComplete((result, thrown) -> answer.complete(read::join));
    }

    private static void refuse(
            OffsetQuery asked,
            LogFailure failure,
            CompletableFuture<Supplier<OffsetResult>> answer) {
        OffsetResult refused = OffsetLookup.refused(asked, StatusTranslator.toStatus(failure));
        answer.complete(() -> refused);
    }

    private ListOffsetsResponse answer() {
        ListOffsetsResponse.Builder response = ListOffsetsResponse.newBuilder();
        for (CompletableFuture<Supplier<OffsetResult>> next : answers) {
            if (isCancelled.getAsBoolean()) {
                break;
            }
            response.addResults(next.join().get());
        }
        return response.build();
    }

    private static StatusRuntimeException failure(Throwable thrown) {
        return StatusTranslator.toException(StreamFailure.of(thrown, "a ListOffsets call", LOG));
    }
}
