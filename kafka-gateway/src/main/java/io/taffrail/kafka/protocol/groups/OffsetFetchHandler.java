// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import com.google.common.collect.Lists;
import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.OffsetQuery;
import io.taffrail.api.v1.Position;
import io.taffrail.api.v1.WatchTopicsResponse;
import io.taffrail.kafka.cluster.GatewayCallFailures;
import io.taffrail.kafka.cluster.GatewayCaller;
import io.taffrail.kafka.cluster.GatewayGroupQueries;
import io.taffrail.kafka.cluster.GatewayTopicQueries;
import io.taffrail.kafka.cluster.KafkaPartition;
import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.kafka.protocol.convert.KafkaErrors;
import io.taffrail.kafka.protocol.records.OffsetQueries;
import io.taffrail.kafka.protocol.session.InternalTopics;
import io.taffrail.kafka.protocol.session.KafkaCall;
import io.taffrail.kafka.protocol.session.KafkaRefusalLog;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;

/** OffsetFetch: the committed positions of groups. */
public final class OffsetFetchHandler {
    private static final int RETRY_MS = 200;
    private static final int ATTEMPTS = 25;
    private static final short FIRST_VERSION_WITH_LISTS = 8;

    private OffsetFetchHandler() {}

    public static CompletableFuture<OffsetFetchResponseData> answer(
            OffsetFetchRequestData request, KafkaCall call) {
        OffsetFetchResponseData response = new OffsetFetchResponseData();
        if (call.version() >= FIRST_VERSION_WITH_LISTS) {
            return call.each(request.groups(), group -> fetch(call, group, request.requireStable()))
                    .thenApply(response::setGroups);
        }
        OffsetFetchRequestGroup only =
                new OffsetFetchRequestGroup()
                        .setGroupId(request.groupId())
                        .setTopics(
                                request.topics() == null
                                        ? null
                                        : Lists.transform(
                                                request.topics(), OffsetFetchHandler::inNewForm));
        return fetch(call, only, request.requireStable())
                .thenApply(group -> {
                    for (OffsetFetchResponseTopics topic : group.topics()) {
                        response.topics().add(inOldForm(topic, group.errorCode()));
                    }
                    return response.setErrorCode(group.errorCode());
                });
    }

    private static OffsetFetchRequestTopics inNewForm(OffsetFetchRequestTopic topic) {
        return new OffsetFetchRequestTopics()
                .setName(topic.name())
                .setPartitionIndexes(topic.partitionIndexes());
    }

    private static CompletableFuture<OffsetFetchResponseGroup> fetch(
            KafkaCall call, OffsetFetchRequestGroup group, boolean isStable) {
        if (group.memberId() == null && group.memberEpoch() < 0) {
            return read(call, group, isStable);
        }
        return call.coordinator()
                .mayFetch(
                        group.groupId(),
                        call.sender(Objects.requireNonNullElse(group.memberId(), ""), null),
                        group.memberEpoch())
                .thenComposeAsync(
                        verdict ->
                                verdict == KafkaGroupError.NONE
                                        ? read(call, group, isStable)
                                        : CompletableFuture.completedFuture(
                                                new OffsetFetchResponseGroup()
                                                        .setGroupId(group.groupId())
                                                        .setErrorCode(KafkaErrors.code(verdict))),
                        call.session.thread());
    }

    private static CompletableFuture<OffsetFetchResponseGroup> read(
            KafkaCall call, OffsetFetchRequestGroup group, boolean isStable) {
        GatewayCaller caller = call.caller();
        return call.coordinator()
                .afterCommits(group.groupId())
                .thenCompose(done ->
                        GatewayGroupQueries.positions(
                                caller,
                                group.groupId(),
                                Optional.ofNullable(group.topics()).map(_ -> named(group)),
                                isStable))
                .thenCompose(positions ->
                        deniedTopics(call, group, positions)
                                .thenApply(denied ->
                                        refuse(denied, describe(group, positions, Errors.NONE)))
                                .thenCompose(answer ->
                                        startInAdded(caller, group, positions, answer, ATTEMPTS)))
                .exceptionally(thrown ->
                        describe(
                                group,
                                GatewayGroupQueries.Positions.NONE,
                                KafkaRefusalLog.ofGroup(
                                        group.groupId(), GatewayCallFailures.of(thrown))));
    }

    /**
     * Answers with the log start for a partition that was added after the group began (G7). Without
     * an offset, a consumer with the default {@code auto.offset.reset} would skip its first
     * records.
     */
    private static CompletableFuture<OffsetFetchResponseGroup> startInAdded(
            GatewayCaller caller,
            OffsetFetchRequestGroup group,
            GatewayGroupQueries.Positions positions,
            OffsetFetchResponseGroup answer,
            int attempts) {
        OffsetQueries queries = new OffsetQueries();
        Set<KafkaPartition> unanswered = new HashSet<>();
        for (OffsetFetchResponseTopics topic : answer.topics()) {
            for (OffsetFetchResponsePartitions each : topic.partitions()) {
                KafkaPartition partition = new KafkaPartition(topic.name(), each.partitionIndex());
                if (group.topics() != null
                        && each.errorCode() == 0
                        && positions.addedLater().contains(partition)) {
                    queries.add(
                            partition,
                            -1,
                            OffsetQuery.newBuilder().setAnchor(Anchor.ANCHOR_EARLIEST),
                            start -> each.setCommittedOffset(start.getPosition().getOffset()),
                            error -> {
                                if (error != Errors.UNKNOWN_TOPIC_OR_PARTITION) {
                                    unanswered.add(partition);
                                }
                            });
                }
            }
        }
        return queries.ask(caller)
                .thenCompose(_ -> {
                    if (unanswered.isEmpty()) {
                        return CompletableFuture.completedFuture(answer);
                    }
                    if (attempts > 1) { // the leader of a new partition takes a moment
                        return CompletableFuture.completedFuture(answer)
                                .thenComposeAsync(
                                        _ ->
                                                startInAdded(
                                                        caller,
                                                        group,
                                                        positions,
                                                        answer,
                                                        attempts - 1),
                                        caller.after(RETRY_MS));
                    }
                    Errors error =
                            KafkaRefusalLog.ofGroup(
                                    group.groupId(),
                                    LogFailure.of(
                                            LogError.OVERLOADED,
                                            "no leader has named the start of the added partition "
                                                    + unanswered.iterator().next()));
                    return CompletableFuture.completedFuture(
                            describe(group, GatewayGroupQueries.Positions.NONE, error));
                });
    }

    /**
     * Finds the named topics whose positions the cluster hides from the caller. They must not pass
     * for new ones.
     */
    private static CompletableFuture<List<String>> deniedTopics(
            KafkaCall call,
            OffsetFetchRequestGroup group,
            GatewayGroupQueries.Positions positions) {
        Set<String> seen =
                positions.committed().stream()
                        .map(GroupPosition::getTopic)
                        .collect(Collectors.toSet());
        List<String> doubtful =
                Stream.ofNullable(group.topics())
                        .flatMap(List::stream)
                        .map(OffsetFetchRequestTopics::name)
                        .filter(name ->
                                !seen.contains(name)
                                        && Topic.isValid(name)
                                        && !InternalTopics.contains(name))
                        .distinct()
                        .toList();
        return doubtful.isEmpty() || call.session.isAnonymous()
                ? CompletableFuture.completedFuture(List.of())
                : GatewayTopicQueries.leaders(call.caller(), doubtful)
                        .thenApply(WatchTopicsResponse::getDeniedTopicsList);
    }

    private static OffsetFetchResponseGroup refuse(
            List<String> denied, OffsetFetchResponseGroup answer) {
        Set<String> names = Set.copyOf(denied);
        answer.topics().stream()
                .filter(topic -> names.contains(topic.name()))
                .flatMap(topic -> topic.partitions().stream())
                .forEach(partition ->
                        partition.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code()));
        return answer;
    }

    private static OffsetFetchResponseGroup describe(
            OffsetFetchRequestGroup group, GatewayGroupQueries.Positions positions, Errors error) {
        Map<KafkaPartition, GroupPosition> stored = new LinkedHashMap<>();
        for (GroupPosition position : positions.committed()) {
            stored.put(new KafkaPartition(position.getTopic(), position.getPartition()), position);
        }
        Map<String, OffsetFetchResponseTopics> topics = new LinkedHashMap<>();
        for (KafkaPartition wanted : group.topics() == null ? stored.keySet() : named(group)) {
            topics.computeIfAbsent(
                            wanted.topic(), name -> new OffsetFetchResponseTopics().setName(name))
                    .partitions()
                    .add(
                            positions.pending().contains(wanted)
                                    ? partition(wanted.number(), null)
                                            .setErrorCode(Errors.UNSTABLE_OFFSET_COMMIT.code())
                                    : partition(wanted.number(), stored.get(wanted)));
        }
        return new OffsetFetchResponseGroup()
                .setGroupId(group.groupId())
                .setErrorCode(error.code())
                .setTopics(List.copyOf(topics.values()));
    }

    private static Set<KafkaPartition> named(OffsetFetchRequestGroup group) {
        Set<KafkaPartition> partitions = new LinkedHashSet<>();
        for (OffsetFetchRequestTopics topic : group.topics()) {
            topic.partitionIndexes()
                    .forEach(number -> partitions.add(new KafkaPartition(topic.name(), number)));
        }
        return partitions;
    }

    private static OffsetFetchResponsePartitions partition(int number, GroupPosition storedOrNull) {
        OffsetFetchResponsePartitions answer =
                new OffsetFetchResponsePartitions()
                        .setPartitionIndex(number)
                        .setCommittedOffset(-1);
        if (storedOrNull == null) {
            return answer;
        }
        Position position = storedOrNull.getPosition();
        return answer.setCommittedOffset(position.getOffset())
                .setCommittedLeaderEpoch(position.hasLeaderEpoch() ? position.getLeaderEpoch() : -1)
                .setMetadata(storedOrNull.getMetadata());
    }

    /**
     * Repeats the group's error for each partition, because version 1 has no other place for it.
     */
    private static OffsetFetchResponseTopic inOldForm(
            OffsetFetchResponseTopics topic, short errorCode) {
        return new OffsetFetchResponseTopic()
                .setName(topic.name())
                .setPartitions(
                        topic.partitions().stream()
                                .map(each ->
                                        new OffsetFetchResponsePartition()
                                                .setPartitionIndex(each.partitionIndex())
                                                .setCommittedOffset(each.committedOffset())
                                                .setCommittedLeaderEpoch(
                                                        each.committedLeaderEpoch())
                                                .setMetadata(each.metadata())
                                                .setErrorCode(
                                                        errorCode == 0
                                                                ? each.errorCode()
                                                                : errorCode))
                                .toList());
    }
}
