// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.kafka.cluster.Topics;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.protocol.Errors;

/** DescribeCluster: the cluster's id, and the gateways as its brokers. */
final class DescribeClusterHandler {

    private DescribeClusterHandler() {}

    static CompletableFuture<DescribeClusterResponseData> answer(
            DescribeClusterRequestData request, Call call) {
        DescribeClusterResponseData response = new DescribeClusterResponseData();
        if (request.endpointType() != response.endpointType()) {
            return CompletableFuture.completedFuture(
                    response.setErrorCode(Errors.MISMATCHED_ENDPOINT_TYPE.code())
                            .setErrorMessage("Taffrail's Kafka gateway has no controllers"));
        }
        call.gateways()
                .alive()
                .forEach(
                        node ->
                                response.brokers()
                                        .add(
                                                new DescribeClusterBroker()
                                                        .setBrokerId(node.id())
                                                        .setHost(node.address().host())
                                                        .setPort(node.address().port())));
        return Topics.leaders(call.caller(), List.of())
                .thenApply(
                        state ->
                                response.setClusterId(state.getClusterId())
                                        .setControllerId(call.gateways().self().id()));
    }
}
