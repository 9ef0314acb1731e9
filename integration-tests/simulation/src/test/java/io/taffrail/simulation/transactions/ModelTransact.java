// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.TransactionPart;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * Model of a Transact call at a broker. It writes or finds the shares, and asks the coordinator
 * (T3, T4).
 */
final class ModelTransact {
    private final ModelCluster cluster;
    private final Transaction request;
    private final Consumer<Transaction.Outcome> reply;
    private final List<TransactionPart> shares = new ArrayList<>();
    private Optional<LogFailure> failure = Optional.empty();
    private int unanswered;

    ModelTransact(ModelCluster cluster, Transaction request, Consumer<Transaction.Outcome> reply) {
        this.cluster = cluster;
        this.request = request;
        this.reply = reply;
    }

    /** Serves a request with records. */
    void append() {
        Map<Integer, List<Integer>> routed = request.route(cluster.world().random());
        unanswered = routed.size();
        routed.forEach((partition, values) ->
                ask(
                        partition,
                        values.size(),
                        (leader, answer) -> leader.append(request.id(), 0, values, answer)));
    }

    /** Serves a request with shares that the client has written itself. */
    void check(Map<Integer, List<Integer>> written) {
        unanswered = written.size();
        written.forEach((partition, values) -> check(partition, values.size()));
    }

    private void check(int partition, int count) {
        ask(partition, count, (leader, answer) -> leader.check(request.id(), count, answer));
    }

    /** Asks a leader. Without its answer, the client gets none either. */
    private void ask(
            int partition, int count, BiConsumer<ModelLeader, Consumer<ModelLeader.Result>> task) {
        cluster.world()
                .<ModelLeader.Result>call(
                        ModelWorld.PATIENCE_MS,
                        answer ->
                                cluster.partition(partition)
                                        .at(leader -> task.accept(leader, answer)),
                        answer -> answer.ifPresent(result -> answered(partition, count, result)));
    }

    private void answered(int partition, int count, ModelLeader.Result result) {
        if (result instanceof ModelLeader.Result.Duplicate) {
            check(partition, count);
            return;
        }
        if (result instanceof ModelLeader.Result.Confirmed confirmed) {
            shares.add(
                    new TransactionPart(
                            request.number(),
                            new PartitionId(ModelCluster.OUTPUT, partition),
                            confirmed.share()));
        } else {
            failure =
                    Optional.of(
                            LogFailure.of(
                                    LogError.OUT_OF_ORDER_SEQUENCE,
                                    "a leader has refused the share"));
        }
        if (--unanswered == 0) {
            cluster.world()
                    .<Transaction.Outcome>request(
                            answer ->
                                    cluster.group()
                                            .at(coordinator ->
                                                    coordinator.transact(
                                                            request, shares, failure, answer)),
                            reply);
        }
    }
}
