// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.cluster;

import io.taffrail.api.internal.v1.AdministerRequest;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.api.internal.v1.PartitionOutcome;
import io.taffrail.api.v1.ElectLeadersRequest;
import io.taffrail.api.v1.ElectLeadersResponse;
import io.taffrail.api.v1.ElectLeadersResult;
import io.taffrail.api.v1.ElectionType;
import io.taffrail.broker.admin.requests.CallDeadline;
import io.taffrail.broker.admin.requests.PartitionOutcomes;
import io.taffrail.broker.admin.requests.TopicNames;
import io.taffrail.broker.state.metadata.ControllerRequests;
import io.taffrail.broker.transport.connection.InvalidArgument;
import io.taffrail.model.cluster.PartitionEntry;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** AdminService.ElectLeaders. The active controller elects the leaders. */
public final class ElectionMethod {
    private static final Duration AT_MOST = Duration.ofSeconds(30);
    private static final int MAX_PARTITIONS = 10_000;

    private final ControllerRequests controller;

    public ElectionMethod(ControllerRequests controller) {
        this.controller = controller;
    }

    public CompletableFuture<ElectLeadersResponse> elect(ElectLeadersRequest request) {
        check(request);
        AdministerRequest change = AdministerRequest.newBuilder().setElectLeaders(request).build();
        return controller
                .administer(change, CallDeadline.remaining(AT_MOST))
                .thenApply(ElectionMethod::results);
    }

    private static void check(ElectLeadersRequest request) {
        int count = request.getPartitionsCount();
        InvalidArgument.unlessWithin(0, count, MAX_PARTITIONS, "partitions");
        if (request.getElectionType() == ElectionType.UNRECOGNIZED) {
            throw InvalidArgument.of("election_type", "this version does not know this type");
        }
        boolean unclean = request.getElectionType() == ElectionType.ELECTION_TYPE_UNCLEAN;
        if (count == 0 && unclean) {
            throw InvalidArgument.of(
                    "partitions", "must be set, because an unclean election may lose records");
        }
        if (count == 0 && request.hasLeaderId()) {
            throw InvalidArgument.of("partitions", "must be set together with leader_id");
        }
        for (int i = 0; i < count; i++) {
            TopicNames.checkPartition(request.getPartitions(i), "partitions[" + i + "]");
        }
    }

    private static ElectLeadersResponse results(AdministerResponse response) {
        ElectLeadersResponse.Builder results = ElectLeadersResponse.newBuilder();
        for (PartitionOutcome outcome : response.getOutcomesList()) {
            ElectLeadersResult.Builder result =
                    ElectLeadersResult.newBuilder()
                            .setPartition(PartitionOutcomes.ref(outcome))
                            .setChanged(outcome.getLeaderChanged());
            PartitionOutcomes.state(outcome).ifPresent(state -> setLeader(state, result));
            if (outcome.hasError()) {
                result.setError(outcome.getError());
            }
            results.addResults(result);
        }
        return results.build();
    }

    private static void setLeader(PartitionEntry state, ElectLeadersResult.Builder result) {
        result.setLeaderEpoch(state.leaderEpoch());
        state.leader().ifPresent(result::setLeaderId);
    }
}
