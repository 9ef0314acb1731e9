// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import com.google.common.collect.Lists;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.ElectLeadersRequest;
import io.taffrail.api.v1.ElectLeadersResult;
import io.taffrail.api.v1.ElectionType;
import io.taffrail.api.v1.PartitionLeader;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.PartitionResult;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.protocol.Errors;

/**
 * ElectLeaders: elects the first replica, or uncleanly any replica of a partition without a leader.
 * For the connection's thread.
 */
public final class ElectLeadersHandler {
    private static final byte PREFERRED = 0;
    private static final byte UNCLEAN = 1;
    private static final KafkaAdminOutcome NOT_NEEDED =
            new KafkaAdminOutcome(
                    Errors.ELECTION_NOT_NEEDED, "the partition has that leader already");

    private final KafkaCall call;
    private final byte type;

    /** Empty if the request is for all partitions that need it. */
    private final Optional<List<KafkaPartition>> named;

    private final Map<KafkaPartition, KafkaAdminOutcome> outcomes = new LinkedHashMap<>();

    private ElectLeadersHandler(ElectLeadersRequestData request, KafkaCall call) {
        this.call = call;
        this.type = request.electionType();
        this.named =
                Optional.ofNullable(request.topicPartitions())
                        .map(topics ->
                                topics.stream()
                                        .flatMap(topic ->
                                                topic.partitions().stream()
                                                        .map(number ->
                                                                new KafkaPartition(
                                                                        topic.topic(), number)))
                                        .distinct()
                                        .toList());
    }

    public static CompletableFuture<ElectLeadersResponseData> answer(
            ElectLeadersRequestData request, KafkaCall call) {
        ElectLeadersHandler handler = new ElectLeadersHandler(request, call);
        return KafkaAdminOutcome.of(handler.run()).thenApply(handler::response);
    }

    private CompletableFuture<?> run() {
        if (type != PREFERRED && type != UNCLEAN) {
            return failedFuture(
                    RefusedException.invalidArgument(
                            "election_type", "there is no election type " + type));
        }
        return KafkaReplicaAdminSteps.requireAllowed(call)
                .thenCompose(allowed ->
                        named.isPresent()
                                ? completedFuture(
                                        named.get().stream().map(KafkaPartition::topic).toList())
                                : GatewayTopicQueries.names(call.caller()))
                .thenCompose(topics -> KafkaReplicaAdminSteps.partitionsOf(call, topics.stream()))
                .thenCompose(known -> call.each(elections(known), this::send));
    }

    /** Returns the calls for the partitions that need one, and notes the outcomes of the others. */
    private List<ElectLeadersRequest> elections(Map<KafkaPartition, PartitionLeader> known) {
        Map<Integer, List<PartitionRef>> byFirstReplica = new LinkedHashMap<>();
        for (KafkaPartition partition : named.orElseGet(() -> List.copyOf(known.keySet()))) {
            PartitionLeader state = known.get(partition);
            if (state == null) {
                outcomes.put(partition, KafkaReplicaAdminSteps.UNKNOWN);
            } else if (!state.hasLeaderId()
                    || (type == PREFERRED && state.getLeaderId() != state.getReplicaIds(0))) {
                byFirstReplica
                        .computeIfAbsent(state.getReplicaIds(0), first -> new ArrayList<>())
                        .add(KafkaReplicaAdminSteps.ref(partition));
            } else if (named.isPresent()) {
                outcomes.put(partition, NOT_NEEDED);
            }
        }
        List<ElectLeadersRequest> requests = new ArrayList<>();
        byFirstReplica.forEach((broker, all) ->
                Lists.partition(all, KafkaReplicaAdminSteps.PARTITIONS_IN_A_CALL)
                        .forEach(some -> requests.add(election(broker, some))));
        return requests;
    }

    private ElectLeadersRequest election(int firstReplica, List<PartitionRef> partitions) {
        ElectLeadersRequest.Builder request =
                ElectLeadersRequest.newBuilder().addAllPartitions(partitions);
        return (type == PREFERRED
                        ? request.setLeaderId(firstReplica)
                        : request.setElectionType(ElectionType.ELECTION_TYPE_UNCLEAN))
                .build();
    }

    private CompletableFuture<Void> send(ElectLeadersRequest request) {
        return call.caller()
                .call(AdminServiceGrpc.getElectLeadersMethod(), request)
                .thenAccept(response -> {
                    for (int i = 0; i < request.getPartitionsCount(); i++) {
                        PartitionRef asked = request.getPartitions(i);
                        outcomes.put(
                                new KafkaPartition(asked.getTopic(), asked.getPartition()),
                                outcome(response.getResults(i)));
                    }
                });
    }

    private KafkaAdminOutcome outcome(ElectLeadersResult result) {
        if (!result.hasError()) {
            return result.getChanged() ? KafkaAdminOutcome.DONE : NOT_NEEDED;
        }
        LogFailure why = GatewayCallFailures.of(result.getError());
        return why.error() == LogError.UNKNOWN_TOPIC
                ? KafkaReplicaAdminSteps.UNKNOWN
                : new KafkaAdminOutcome(
                        type == PREFERRED
                                ? Errors.PREFERRED_LEADER_NOT_AVAILABLE
                                : Errors.ELIGIBLE_LEADERS_NOT_AVAILABLE,
                        why.message());
    }

    private ElectLeadersResponseData response(KafkaAdminOutcome whole) {
        named.ifPresent(all -> all.forEach(partition -> outcomes.putIfAbsent(partition, whole)));
        ElectLeadersResponseData response =
                new ElectLeadersResponseData().setErrorCode(call.version() == 0 ? 0 : whole.code());
        KafkaReplicaAdminSteps.byTopic(
                        outcomes,
                        (number, each) ->
                                new PartitionResult()
                                        .setPartitionId(number)
                                        .setErrorCode(each.code())
                                        .setErrorMessage(each.message()))
                .forEach((topic, results) ->
                        response.replicaElectionResults()
                                .add(
                                        new ReplicaElectionResult()
                                                .setTopic(topic)
                                                .setPartitionResult(results)));
        return response;
    }
}
