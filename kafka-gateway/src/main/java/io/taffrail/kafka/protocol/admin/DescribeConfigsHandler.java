// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;

/** DescribeConfigs: the settings of topics and brokers. */
public final class DescribeConfigsHandler {

    private DescribeConfigsHandler() {}

    public static CompletableFuture<DescribeConfigsResponseData> answer(
            DescribeConfigsRequestData request, KafkaCall call) {
        return call.each(
                        request.resources(),
                        resource -> describe(call, resource, request.includeDocumentation()))
                .thenApply(new DescribeConfigsResponseData()::setResults);
    }

    private static CompletableFuture<DescribeConfigsResult> describe(
            KafkaCall call, DescribeConfigsResource resource, boolean documented) {
        DescribeConfigsResult result =
                new DescribeConfigsResult()
                        .setResourceType(resource.resourceType())
                        .setResourceName(resource.resourceName())
                        .setErrorMessage(null);
        List<String> names = Objects.requireNonNullElse(resource.configurationKeys(), List.of());
        return settings(call, resource)
                .thenApply(all ->
                        all.stream().filter(each -> names.isEmpty() || names.contains(each.name())))
                .thenApply(named ->
                        result.setConfigs(named.map(each -> entry(each, documented)).toList()))
                .exceptionally(thrown ->
                        result.setErrorCode(
                                        KafkaErrors.ofTopic(GatewayCallFailures.of(thrown)).code())
                                .setErrorMessage(GatewayCallFailures.of(thrown).message()));
    }

    private static CompletableFuture<List<TopicConfigs.Shown>> settings(
            KafkaCall call, DescribeConfigsResource resource) {
        String name = resource.resourceName();
        if (resource.resourceType() == ConfigResource.Type.TOPIC.id()) {
            return GatewayTopicQueries.settings(call.caller(), name).thenApply(TopicConfigs::show);
        }
        // An empty name means the defaults that were changed while the brokers ran.
        return resource.resourceType() == ConfigResource.Type.BROKER.id() && !name.isEmpty()
                ? BrokerConfigs.describe(call, name)
                : completedFuture(List.of());
    }

    private static DescribeConfigsResourceResult entry(
            TopicConfigs.Shown setting, boolean documented) {
        return new DescribeConfigsResourceResult()
                .setName(setting.name())
                .setValue(setting.value())
                .setReadOnly(setting.readOnly())
                .setConfigSource(setting.source())
                .setDocumentation(documented ? setting.documentation() : null);
    }
}
