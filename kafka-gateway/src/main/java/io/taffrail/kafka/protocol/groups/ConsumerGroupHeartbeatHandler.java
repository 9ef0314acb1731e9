// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.group.GroupHeartbeat;
import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.kafka.group.KafkaTopicSubscription;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import io.taffrail.kafka.protocol.session.TopicIds;
import io.taffrail.model.group.Assignor;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * ConsumerGroupHeartbeat: validates the one request with which a member joins, stays in and leaves
 * a group under Kafka's newer consumer protocol (KIP-848), and passes it to the gateway's
 * coordinator.
 */
public final class ConsumerGroupHeartbeatHandler {
    /** Limit of ids and racks, which the cluster's tools show. */
    private static final int MAX_ID_CHARS = 255;

    private static final Map<String, Assignor> ASSIGNORS =
            Map.of("uniform", Assignor.UNIFORM, "range", Assignor.RANGE);

    private ConsumerGroupHeartbeatHandler() {}

    public static CompletableFuture<ConsumerGroupHeartbeatResponseData> answer(
            ConsumerGroupHeartbeatRequestData request, KafkaCall call) {
        Optional<ConsumerGroupHeartbeatResponseData> refusal =
                mistake(request, call.version())
                        .map(why -> refusal(Errors.INVALID_REQUEST, why))
                        .or(() ->
                                Optional.ofNullable(request.serverAssignor())
                                        .filter(name -> !ASSIGNORS.containsKey(name))
                                        .map(name ->
                                                refusal(
                                                        Errors.UNSUPPORTED_ASSIGNOR,
                                                        "group.remote.assignor must be uniform or range")))
                        .or(() ->
                                Optional.ofNullable(request.subscribedTopicRegex())
                                        .flatMap(KafkaSubscriptionResolver::objection)
                                        .map(why ->
                                                refusal(Errors.INVALID_REGULAR_EXPRESSION, why)));
        if (refusal.isPresent()) {
            return CompletableFuture.completedFuture(refusal.get());
        }
        GroupHeartbeat beat = beat(request, call);
        GatewayCaller caller = call.caller();
        return call.coordinator()
                .beat(
                        caller,
                        request.groupId(),
                        beat,
                        subscription -> KafkaSubscriptionResolver.resolve(caller, subscription))
                .thenApply(answer -> response(beat, answer))
                .exceptionally(thrown ->
                        refusal(
                                KafkaRefusalLog.ofGroup(
                                        request.groupId(), GatewayCallFailures.of(thrown)),
                                GatewayCallFailures.of(thrown).message()));
    }

    private static Optional<String> mistake(
            ConsumerGroupHeartbeatRequestData request, short version) {
        boolean joins = request.memberEpoch() == GroupHeartbeat.JOINS;
        if (request.groupId().isBlank()
                || (request.memberId().isBlank() && (version > 0 || !joins))) {
            return Optional.of("the ids of the group and the member must not be empty");
        }
        if (Stream.of(request.instanceId(), request.rackId())
                .anyMatch(text -> text != null && text.isBlank())) {
            return Optional.of("the instance id and the rack must not be empty");
        }
        if (Stream.of(request.memberId(), request.instanceId(), request.rackId())
                .anyMatch(text -> text != null && text.length() > MAX_ID_CHARS)) {
            return Optional.of(
                    "the member id, the instance id and the rack can have at most "
                            + MAX_ID_CHARS
                            + " characters");
        }
        if (request.memberEpoch() < GroupHeartbeat.PAUSES
                || (request.memberEpoch() == GroupHeartbeat.PAUSES
                        && request.instanceId() == null)) {
            return Optional.of("the member epoch is invalid");
        }
        if (joins
                && (request.rebalanceTimeoutMs() < 0
                        || request.topicPartitions() == null
                        || !request.topicPartitions().isEmpty()
                        || (request.subscribedTopicNames() == null
                                && request.subscribedTopicRegex() == null))) {
            return Optional.of(
                    "a member that joins needs a rebalance timeout, a subscription and an empty list of partitions");
        }
        return Optional.empty();
    }

    private static GroupHeartbeat beat(ConsumerGroupHeartbeatRequestData request, KafkaCall call) {
        return new GroupHeartbeat(
                call.sender(
                        request.memberId().isBlank()
                                ? Uuid.randomUuid().toString()
                                : request.memberId(),
                        request.instanceId()),
                request.memberEpoch(),
                call.clientId(),
                call.session.clientAddress().toString(),
                Optional.ofNullable(request.rackId()),
                Optional.of(request.rebalanceTimeoutMs()).filter(ms -> ms >= 0),
                Optional.ofNullable(request.subscribedTopicNames())
                        .map(names -> names.stream().distinct().sorted().toList()),
                Optional.ofNullable(request.subscribedTopicRegex()),
                Optional.ofNullable(request.serverAssignor()).map(ASSIGNORS::get),
                Optional.ofNullable(request.topicPartitions())
                        .map(topics ->
                                topics.stream()
                                        .collect(
                                                Collectors.groupingBy(
                                                        topic ->
                                                                TopicIds.fromKafka(topic.topicId()),
                                                        Collectors.flatMapping(
                                                                topic ->
                                                                        topic.partitions().stream(),
                                                                Collectors.toSet())))));
    }

    private static ConsumerGroupHeartbeatResponseData refusal(Errors error, String why) {
        return new ConsumerGroupHeartbeatResponseData()
                .setErrorCode(error.code())
                .setErrorMessage(why);
    }

    private static ConsumerGroupHeartbeatResponseData response(
            GroupHeartbeat beat, GroupHeartbeat.Answer answer) {
        if (answer.verdict() != KafkaGroupError.NONE) {
            Errors error = Errors.forCode(KafkaErrors.code(answer.verdict()));
            return refusal(error, error.message());
        }
        return new ConsumerGroupHeartbeatResponseData()
                .setMemberId(beat.sender().memberId())
                .setMemberEpoch(answer.epoch())
                .setHeartbeatIntervalMs(answer.intervalMs())
                .setAssignment(
                        answer.assignment()
                                .map(ConsumerGroupHeartbeatHandler::assignment)
                                .orElse(null));
    }

    private static ConsumerGroupHeartbeatResponseData.Assignment assignment(
            Set<KafkaTopicSubscription.Partition> partitions) {
        return new ConsumerGroupHeartbeatResponseData.Assignment()
                .setTopicPartitions(
                        KafkaGroupTranslator.byTopic(
                                partitions,
                                (first, numbers) ->
                                        new ConsumerGroupHeartbeatResponseData.TopicPartitions()
                                                .setTopicId(
                                                        TopicIds.toKafka(
                                                                first.topicId().toString()))
                                                .setPartitions(numbers)));
    }
}
