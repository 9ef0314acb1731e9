// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.admin;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.base.Splitter;
import io.taffrail.api.v1.TopicDescription;
import io.taffrail.kafka.cluster.GatewayAccessCalls;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaAdminOutcome;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.config.TopicSetting;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.apache.kafka.common.protocol.Errors;

/** IncrementalAlterConfigs: changes single settings of topics, and removes throttles of brokers. */
public final class IncrementalAlterConfigsHandler {
    private static final byte SET = 0;
    private static final byte DELETE = 1;
    private static final byte APPEND = 2;
    private static final byte SUBTRACT = 3;

    private static final Set<String> THROTTLES =
            Set.of(
                    "leader.replication.throttled.rate",
                    "follower.replication.throttled.rate",
                    "replica.alter.log.dirs.io.max.bytes.per.second");

    private IncrementalAlterConfigsHandler() {}

    public static CompletableFuture<IncrementalAlterConfigsResponseData> answer(
            IncrementalAlterConfigsRequestData request, KafkaCall call) {
        return call.each(
                        request.resources(),
                        resource -> alter(call, resource, request.validateOnly()))
                .thenApply(new IncrementalAlterConfigsResponseData()::setResponses);
    }

    private static CompletableFuture<AlterConfigsResourceResponse> alter(
            KafkaCall call, AlterConfigsResource resource, boolean validateOnly) {
        AlterConfigsResourceResponse result =
                new AlterConfigsResourceResponse()
                        .setResourceType(resource.resourceType())
                        .setResourceName(resource.resourceName());
        if (resource.resourceType() == ConfigResource.Type.BROKER.id()
                && resource.configs().stream()
                        .allMatch(config -> THROTTLES.contains(config.name()))) {
            return throttle(call, resource)
                    .thenApply(outcome ->
                            result.setErrorCode(outcome.code()).setErrorMessage(outcome.message()));
        }
        return ConfigChange.alter(
                        call,
                        resource.resourceType(),
                        resource.resourceName(),
                        validateOnly,
                        (change, before) -> edit(change, before, resource))
                .thenApply(failure ->
                        result.setErrorCode(
                                        failure.map(KafkaErrors::ofTopic)
                                                .orElse(Errors.NONE)
                                                .code())
                                .setErrorMessage(failure.map(LogFailure::message).orElse(null)));
    }

    /**
     * Lets the tool for reassignments remove throttles, which it does even if it has set none (A1).
     */
    private static CompletableFuture<KafkaAdminOutcome> throttle(
            KafkaCall call, AlterConfigsResource broker) {
        return broker.configs().stream().allMatch(config -> config.configOperation() == DELETE)
                ? KafkaAdminOutcome.of(GatewayAccessCalls.requireRightToSettings(call.caller()))
                : completedFuture(
                        new KafkaAdminOutcome(
                                Errors.INVALID_CONFIG,
                                "a broker has no throttle of its own: start the moves without one, and limit them with 'taffrail cluster reassign --throttle'"));
    }

    private static void edit(
            ConfigChange change, TopicDescription before, AlterConfigsResource resource)
            throws RefusedException {
        for (AlterableConfig config : resource.configs()) {
            switch (config.configOperation()) {
                case SET -> change.set(config.name(), config.value());
                case DELETE -> change.remove(config.name());
                case APPEND, SUBTRACT -> change.set(config.name(), policies(before, config));
                default ->
                        throw TopicConfigs.refused(
                                "there is no operation " + config.configOperation());
            }
        }
    }

    private static String policies(TopicDescription before, AlterableConfig config)
            throws RefusedException {
        if (!config.name().equals(TopicSetting.CLEANUP_POLICY.key()) || config.value() == null) {
            throw TopicConfigs.refused(
                    "only values of cleanup.policy can be appended or subtracted");
        }
        Splitter items = Splitter.on(',').trimResults();
        Set<String> policies =
                new LinkedHashSet<>(items.splitToList(TopicConfigs.valueOf(before, config.name())));
        items.split(config.value())
                .forEach(config.configOperation() == APPEND ? policies::add : policies::remove);
        return String.join(",", policies);
    }
}
