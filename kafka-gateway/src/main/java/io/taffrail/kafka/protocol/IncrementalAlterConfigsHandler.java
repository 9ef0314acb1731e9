// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.AlterTopicConfigRequest;
import io.taffrail.api.v1.DescribeTopicRequest;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.cluster.Topics;
import io.taffrail.model.RefusedException;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;

/** IncrementalAlterConfigs: sets and removes settings of topics. */
final class IncrementalAlterConfigsHandler {
    private static final byte SET = 0;
    private static final byte DELETE = 1;

    private IncrementalAlterConfigsHandler() {}

    static CompletableFuture<IncrementalAlterConfigsResponseData> answer(
            IncrementalAlterConfigsRequestData request, Call call) {
        return call.each(
                        request.resources(),
                        resource -> {
                            AlterConfigsResourceResponse result =
                                    new AlterConfigsResourceResponse()
                                            .setResourceType(resource.resourceType())
                                            .setResourceName(resource.resourceName())
                                            .setErrorMessage(null);
                            return alter(call, resource, request.validateOnly())
                                    .handle(
                                            (altered, thrown) ->
                                                    thrown == null
                                                            ? result
                                                            : result.setErrorCode(
                                                                            KafkaErrors.ofTopic(
                                                                                            Failures
                                                                                                    .of(
                                                                                                            thrown))
                                                                                    .code())
                                                                    .setErrorMessage(
                                                                            Failures.of(thrown)
                                                                                    .message()));
                        })
                .thenApply(new IncrementalAlterConfigsResponseData()::setResponses);
    }

    private static CompletableFuture<?> alter(
            Call call, AlterConfigsResource resource, boolean validateOnly) {
        try {
            AlterTopicConfigRequest.Builder change = translate(resource);
            if (change.getConfigsCount() + change.getUnsetConfigsCount() == 0) {
                return Topics.describe(
                        call.caller(),
                        DescribeTopicRequest.newBuilder().setTopic(resource.resourceName()));
            }
            return call.caller()
                    .call(
                            AdminServiceGrpc.getAlterTopicConfigMethod(),
                            change.setValidateOnly(validateOnly).build());
        } catch (RefusedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static AlterTopicConfigRequest.Builder translate(AlterConfigsResource resource)
            throws RefusedException {
        if (resource.resourceType() != ConfigResource.Type.TOPIC.id()) {
            throw TopicConfigs.refused(
                    "Taffrail's Kafka gateway changes only the settings of topics");
        }
        AlterTopicConfigRequest.Builder change =
                AlterTopicConfigRequest.newBuilder().setTopic(resource.resourceName());
        Map<String, String> settings = new HashMap<>();
        for (AlterableConfig config : resource.configs()) {
            switch (config.configOperation()) {
                case SET -> TopicConfigs.put(settings, config.name(), config.value());
                case DELETE ->
                        TopicConfigs.nameOf(config.name()).ifPresent(change::addUnsetConfigs);
                default ->
                        throw TopicConfigs.refused(
                                "Taffrail's Kafka gateway cannot append to a setting or subtract from it; set the whole value");
            }
        }
        return change.putAllConfigs(settings);
    }
}
