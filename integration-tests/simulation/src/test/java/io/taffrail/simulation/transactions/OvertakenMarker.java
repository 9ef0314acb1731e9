// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.broker.coordinator.state.CoordinatorEvent;
import io.taffrail.broker.coordinator.state.CoordinatorReply;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.broker.coordinator.state.WriterOptions;
import io.taffrail.model.batch.WriterIds;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Opening of a history in which a marker finds the batch of another attempt (T7). Random faults
 * reach that once in several hundred histories.
 */
final class OvertakenMarker {
    private static final int FIRST = 1;
    private static final int SECOND = 2;

    private OvertakenMarker() {}

    static void play(ModelCluster cluster) {
        Transaction request =
                new Transaction(open(cluster), 0, List.of(FIRST, SECOND), Optional.empty());
        ModelReplica absent = cluster.partition(0).replicas().get(1);
        absent.stayAway(ModelWorld.TIMEOUT_MS);
        List<TransactionPart> shares =
                List.of(append(cluster, request, 0, FIRST), append(cluster, request, 1, SECOND));

        absent.stayAway(0);
        cluster.partition(0).forceElection(absent);
        // A second attempt routes the other record to the partition that has lost the first one.
        var _ = append(cluster, request, 0, SECOND);

        List<Transaction.Outcome> outcomes = new ArrayList<>();
        cluster.group()
                .at(coordinator ->
                        coordinator.transact(request, shares, Optional.empty(), outcomes::add));
        cluster.runUntil(() -> !outcomes.isEmpty());
        if (!outcomes.equals(List.of(Transaction.Outcome.COMMITTED))) {
            throw new IllegalStateException(
                    "expected the first attempt to commit, found " + outcomes);
        }
    }

    private static long open(ModelCluster cluster) {
        long writerId = WriterIds.of(0, 0, cluster.world().newId());
        WriterOptions terms =
                new WriterOptions(
                        ModelCluster.GROUP,
                        "script",
                        0,
                        "",
                        ModelWorld.TIMEOUT_MS,
                        Optional.empty(),
                        0);
        List<CoordinatorReply> replies = new ArrayList<>();
        cluster.group()
                .at(coordinator ->
                        coordinator.ask(
                                new CoordinatorEvent.OpenWriter(writerId, terms), replies::add));
        cluster.runUntil(() -> !replies.isEmpty());
        return writerId;
    }

    private static TransactionPart append(
            ModelCluster cluster, Transaction request, int partition, int value) {
        List<ModelLeader.Result> results = new ArrayList<>();
        cluster.partition(partition).leader().append(request.id(), 0, List.of(value), results::add);
        cluster.runUntil(() -> !results.isEmpty());
        return new TransactionPart(
                request.number(),
                new PartitionId(ModelCluster.OUTPUT, partition),
                ((ModelLeader.Result.Confirmed) results.get(0)).share());
    }
}
