// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.coordinator.KafkaBrokerTopology;
import io.taffrail.kafka.protocol.session.AuthorizedOperations;
import io.taffrail.kafka.protocol.session.KafkaCall;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;

/** DescribeCluster: the cluster's id, and its brokers as Metadata names them. */
public final class DescribeClusterHandler {

    private DescribeClusterHandler() {}

    public static CompletableFuture<DescribeClusterResponseData> answer(
            DescribeClusterRequestData request, KafkaCall call) {
        DescribeClusterResponseData response = new DescribeClusterResponseData();
        if (request.endpointType() != response.endpointType()) {
            return CompletableFuture.completedFuture(
                    response.setErrorCode(Errors.MISMATCHED_ENDPOINT_TYPE.code())
                            .setErrorMessage("Taffrail's Kafka gateway has no controllers"));
        }
        return AuthorizedOperations.ifAsked(
                request.includeClusterAuthorizedOperations(),
                call,
                GatewayTopicQueries.leaders(call.caller(), List.of())
                        .thenApply(state ->
                                describe(call.peers().topology(state))
                                        .setClusterId(state.getClusterId())),
                (allowed, cluster) -> cluster.setClusterAuthorizedOperations(allowed.onCluster()));
    }

    private static DescribeClusterResponseData describe(KafkaBrokerTopology topology) {
        DescribeClusterResponseData response = new DescribeClusterResponseData();
        for (KafkaBrokerTopology.Node node : topology.alive()) {
            response.brokers()
                    .add(
                            new DescribeClusterBroker()
                                    .setBrokerId(node.id())
                                    .setHost(node.address().host())
                                    .setPort(node.address().port())
                                    .setRack(node.rack()));
        }
        return response.setControllerId(topology.controller().id());
    }
}
