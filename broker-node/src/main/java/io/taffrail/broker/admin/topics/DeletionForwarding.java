// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.topics;

import io.taffrail.api.v1.DeleteRecordsRequest;
import io.taffrail.api.v1.DeleteRecordsResponse;
import io.taffrail.api.v1.DeleteRecordsResult;
import io.taffrail.api.v1.DeleteRecordsTarget;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.broker.records.forward.ForwardedItems;
import io.taffrail.broker.records.forward.RequestForwarder;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Collects the partitions of one DeleteRecords request that other brokers lead, and forwards them
 * in one request to each of these brokers. Any thread may add targets. {@link #send} must be called
 * once, after all of them were added.
 */
final class DeletionForwarding {
    private final RequestForwarder forwarding;
    private final boolean validateOnly;
    private final Duration atMost;
    private final ForwardedItems<DeleteRecordsTarget, DeleteRecordsResult> targets =
            new ForwardedItems<>(
                    Integer.MAX_VALUE, "the leader returned no result for this target");

    DeletionForwarding(RequestForwarder forwarding, boolean validateOnly, Duration atMost) {
        this.forwarding = forwarding;
        this.validateOnly = validateOnly;
        this.atMost = atMost;
    }

    /** Adds a target. {@code result} completes after {@link #send}. */
    void add(
            Elsewhere leader,
            DeleteRecordsTarget asked,
            CompletableFuture<DeleteRecordsResult> result) {
        PartitionRef partition =
                asked.getPartition().toBuilder()
                        .setTopicId(leader.partition().topicId().toString())
                        .build();
        targets.add(
                leader,
                asked.toBuilder().setPartition(partition).build(),
                why ->
                        DeleteRecordsResult.newBuilder()
                                .setPartition(partition)
                                .setError(why)
                                .build(),
                result::complete);
    }

    /** Sends one request to each leader, all at the same time. */
    void send() {
        targets.send(
                (leader, led) -> forwarding.deleteRecords(requestOf(led), atMost, leader),
                DeleteRecordsResponse::getResultsList);
    }

    private DeleteRecordsRequest requestOf(List<DeleteRecordsTarget> led) {
        return DeleteRecordsRequest.newBuilder()
                .setValidateOnly(validateOnly)
                .addAllTargets(led)
                .build();
    }
}
