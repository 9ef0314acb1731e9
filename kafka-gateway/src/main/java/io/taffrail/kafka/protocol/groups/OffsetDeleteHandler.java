// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.group.ClassicGroupView;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.OffsetDeleteRequestData;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestPartition;
import org.apache.kafka.common.message.OffsetDeleteRequestData.OffsetDeleteRequestTopic;
import org.apache.kafka.common.message.OffsetDeleteResponseData;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponsePartition;
import org.apache.kafka.common.message.OffsetDeleteResponseData.OffsetDeleteResponseTopic;
import org.apache.kafka.common.protocol.Errors;

/** OffsetDelete: deletes a group's positions in topics to which no member subscribes. */
public final class OffsetDeleteHandler {
    private OffsetDeleteHandler() {}

    public static CompletableFuture<OffsetDeleteResponseData> answer(
            OffsetDeleteRequestData request, KafkaCall call) {
        List<String> names =
                request.topics().stream()
                        .map(OffsetDeleteRequestTopic::name)
                        .filter(Topic::isValid)
                        .distinct()
                        .toList();
        CompletableFuture<Optional<ClassicGroupView>> hosted =
                call.coordinator()
                        .describe(request.groupId())
                        .thenApply(found -> found.map(KafkaGroupTranslator::inClassicForm));
        return GatewayTopicQueries.leaders(call.caller(), names)
                .thenCompose(state ->
                        hosted.thenComposeAsync(
                                group -> delete(request, call, state, group),
                                call.session.thread()))
                .exceptionally(thrown ->
                        refusal(
                                KafkaRefusalLog.ofGroup(
                                        request.groupId(), GatewayCallFailures.of(thrown))));
    }

    private static CompletableFuture<OffsetDeleteResponseData> delete(
            OffsetDeleteRequestData request,
            KafkaCall call,
            WatchTopicsResponse state,
            Optional<ClassicGroupView> group) {
        Optional<Set<String>> subscribed =
                group.isEmpty()
                        ? Optional.of(Set.of())
                        : KafkaGroupTranslator.subscriptions(group.get());
        if (subscribed.isEmpty()) {
            return completedFuture(refusal(Errors.NON_EMPTY_GROUP));
        }
        Map<String, Integer> counts = new HashMap<>();
        state.getTopicsList()
                .forEach(topic -> counts.put(topic.getTopic(), topic.getPartitionsCount()));
        Set<String> denied = Set.copyOf(state.getDeniedTopicsList());
        OffsetDeleteResponseData response = new OffsetDeleteResponseData();
        List<GroupPosition> deleted = new ArrayList<>();
        for (OffsetDeleteRequestTopic topic : request.topics()) {
            OffsetDeleteResponseTopic answers =
                    new OffsetDeleteResponseTopic().setName(topic.name());
            response.topics().add(answers);
            for (OffsetDeleteRequestPartition each : topic.partitions()) {
                int number = each.partitionIndex();
                Errors error = Errors.NONE;
                if (denied.contains(topic.name())) {
                    error = Errors.TOPIC_AUTHORIZATION_FAILED;
                } else if (number < 0 || number >= counts.getOrDefault(topic.name(), 0)) {
                    error = Errors.UNKNOWN_TOPIC_OR_PARTITION;
                } else if (subscribed.get().contains(topic.name())) {
                    error = Errors.GROUP_SUBSCRIBED_TO_TOPIC;
                } else {
                    deleted.add(
                            GroupPosition.newBuilder()
                                    .setTopic(topic.name())
                                    .setPartition(number)
                                    .build());
                }
                answers.partitions()
                        .add(
                                new OffsetDeleteResponsePartition()
                                        .setPartitionIndex(number)
                                        .setErrorCode(error.code()));
            }
        }
        return call.coordinator()
                .deletePositions(call.caller(), request.groupId(), deleted)
                .thenApply(done -> response);
    }

    private static OffsetDeleteResponseData refusal(Errors error) {
        return new OffsetDeleteResponseData().setErrorCode(error.code());
    }
}
