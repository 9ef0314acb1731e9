// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.api.v1.DescribeTopicRequest;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.cluster.Topics;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;

/** DescribeConfigs: the settings of topics. A gateway, which clients see as a broker, has none. */
final class DescribeConfigsHandler {

    private DescribeConfigsHandler() {}

    static CompletableFuture<DescribeConfigsResponseData> answer(
            DescribeConfigsRequestData request, Call call) {
        return call.each(
                        request.resources(),
                        resource -> describe(call, resource, request.includeDocumentation()))
                .thenApply(new DescribeConfigsResponseData()::setResults);
    }

    private static CompletableFuture<DescribeConfigsResult> describe(
            Call call, DescribeConfigsResource resource, boolean documented) {
        DescribeConfigsResult result =
                new DescribeConfigsResult()
                        .setResourceType(resource.resourceType())
                        .setResourceName(resource.resourceName())
                        .setErrorMessage(null);
        if (resource.resourceType() != ConfigResource.Type.TOPIC.id()) {
            return CompletableFuture.completedFuture(result);
        }
        List<String> names = Objects.requireNonNullElse(resource.configurationKeys(), List.of());
        return Topics.describe(
                        call.caller(),
                        DescribeTopicRequest.newBuilder().setTopic(resource.resourceName()))
                .handle(
                        (topic, thrown) ->
                                thrown != null
                                        ? result.setErrorCode(
                                                        KafkaErrors.ofTopic(Failures.of(thrown))
                                                                .code())
                                                .setErrorMessage(Failures.of(thrown).message())
                                        : result.setConfigs(
                                                TopicConfigs.show(topic).stream()
                                                        .filter(
                                                                each ->
                                                                        names.isEmpty()
                                                                                || names.contains(
                                                                                        each
                                                                                                .name()))
                                                        .map(
                                                                each ->
                                                                        new DescribeConfigsResourceResult()
                                                                                .setName(
                                                                                        each.name())
                                                                                .setValue(
                                                                                        each
                                                                                                .value())
                                                                                .setReadOnly(
                                                                                        each
                                                                                                .readOnly())
                                                                                .setConfigSource(
                                                                                        each
                                                                                                .source())
                                                                                .setDocumentation(
                                                                                        documented
                                                                                                ? each
                                                                                                        .documentation()
                                                                                                : null))
                                                        .toList()));
    }
}
