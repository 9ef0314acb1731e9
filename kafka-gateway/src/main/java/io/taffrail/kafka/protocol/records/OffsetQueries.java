// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.records;

import io.taffrail.api.v1.Isolation;
import io.taffrail.api.v1.ListOffsetsRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.OffsetResult;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.Errors;

/**
 * Collects offset lookups for many partitions, and sends them to a broker together, at most 10,000
 * in one ListOffsets call. Each result or error goes to the callback of its lookup. For the
 * connection's thread.
 */
public final class OffsetQueries {
    /** Limit of the broker for one call. */
    private static final int MAX_QUERIES = 10_000;

    private final ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
    private final List<Receiver> receivers = new ArrayList<>();

    private record Receiver(Consumer<OffsetResult> found, Consumer<Errors> failed) {}

    void setIsolation(Isolation isolation) {
        request.setIsolation(isolation);
    }

    /**
     * Adds a query, of which only the target is set.
     *
     * @param leaderEpoch newest epoch that the client knows, or a negative number
     */
    public void add(
            KafkaPartition partition,
            int leaderEpoch,
            OffsetQuery.Builder query,
            Consumer<OffsetResult> found,
            Consumer<Errors> failed) {
        if (leaderEpoch >= 0) {
            query.setLeaderEpoch(leaderEpoch);
        }
        request.addQueries(query.setTopic(partition.topic()).setPartition(partition.number()));
        receivers.add(new Receiver(found, failed));
    }

    /** Makes the calls, and passes each result to its receiver. */
    public CompletableFuture<Void> ask(GatewayCaller caller) {
        CompletableFuture<Void> asked = CompletableFuture.completedFuture(null);
        for (int first = 0; first < receivers.size(); first += MAX_QUERIES) {
            int from = first;
            asked =
                    asked.thenCompose(
                            _ -> ask(caller, from, Math.min(receivers.size(), from + MAX_QUERIES)));
        }
        return asked;
    }

    private CompletableFuture<Void> ask(GatewayCaller caller, int from, int to) {
        ListOffsetsRequest part =
                ListOffsetsRequest.newBuilder()
                        .setIsolation(request.getIsolation())
                        .addAllQueries(request.getQueriesList().subList(from, to))
                        .build();
        return caller.call(LogServiceGrpc.getListOffsetsMethod(), part)
                .handle((response, thrown) -> {
                    for (int i = from; i < to; i++) {
                        Receiver receiver = receivers.get(i);
                        if (thrown != null) {
                            receiver.failed.accept(
                                    KafkaErrors.ofRead(GatewayCallFailures.of(thrown)));
                        } else if (response.getResults(i - from).hasError()) {
                            receiver.failed.accept(
                                    KafkaErrors.ofRead(
                                            GatewayCallFailures.of(
                                                    response.getResults(i - from).getError())));
                        } else {
                            receiver.found.accept(response.getResults(i - from));
                        }
                    }
                    return null;
                });
    }
}
