// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.ListOffsetsResponse;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.broker.records.forward.ForwardedItems;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Queries of one ListOffsets call that other brokers must answer. Each of these brokers gets one
 * call with all its queries. Any thread may add queries until {@link #send}, which is called once.
 */
final class OffsetForwarding {
    private static final Duration AT_MOST = Duration.ofSeconds(30);

    private final RequestForwarder forwarding;
    private final ListOffsetsRequest request;
    private final ForwardedItems<OffsetQuery, OffsetResult> queries =
            new ForwardedItems<>(Integer.MAX_VALUE, "the leader did not answer this query");

    /**
     * Creates a set without queries.
     *
     * @param request the client's request, whose other options are forwarded too
     */
    OffsetForwarding(RequestForwarder forwarding, ListOffsetsRequest request) {
        this.forwarding = forwarding;
        this.request = request;
    }

    /** Adds a query. {@code answer} completes after {@link #send}. */
    void add(
            Elsewhere leader, OffsetQuery asked, CompletableFuture<Supplier<OffsetResult>> answer) {
        queries.add(
                leader,
                asked.toBuilder()
                        .setTopicId(leader.partition().topicId().toString())
                        .setLeaderEpoch(leader.leaderEpoch())
                        .build(),
                why -> OffsetLookup.refused(asked, why),
                result -> answer.complete(() -> result));
    }

    /** Sends the queries to all leaders at the same time. */
    void send() {
        queries.send(
                (leader, led) -> forwarding.listOffsets(requestOf(led), AT_MOST, leader),
                ListOffsetsResponse::getResultsList);
    }

    private ListOffsetsRequest requestOf(List<OffsetQuery> led) {
        return ListOffsetsRequest.newBuilder()
                .setIsolation(request.getIsolation())
                .setAllowStale(request.getAllowStale())
                .addAllQueries(led)
                .build();
    }
}
