// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.Position;
import io.taffrail.kafka.cluster.Caller;
import io.taffrail.kafka.cluster.Failures;
import io.taffrail.kafka.cluster.Groups;
import io.taffrail.kafka.cluster.Partition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseGroup;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartition;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponsePartitions;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData.OffsetFetchResponseTopics;
import org.apache.kafka.common.protocol.Errors;

/** OffsetFetch: the committed positions of groups. */
final class OffsetFetchHandler {
    private static final short FIRST_VERSION_WITH_LISTS = 8;

    private OffsetFetchHandler() {}

    static CompletableFuture<OffsetFetchResponseData> answer(
            OffsetFetchRequestData request, Call call) {
        OffsetFetchResponseData response = new OffsetFetchResponseData();
        if (call.version() >= FIRST_VERSION_WITH_LISTS) {
            return call.each(request.groups(), group -> fetch(call, group))
                    .thenApply(response::setGroups);
        }
        OffsetFetchRequestGroup only =
                new OffsetFetchRequestGroup()
                        .setGroupId(request.groupId())
                        .setTopics(
                                request.topics() == null
                                        ? null
                                        : request.topics().stream()
                                                .map(
                                                        topic ->
                                                                new OffsetFetchRequestTopics()
                                                                        .setName(topic.name())
                                                                        .setPartitionIndexes(
                                                                                topic
                                                                                        .partitionIndexes()))
                                                .toList());
        return fetch(call, only)
                .thenApply(
                        group ->
                                response.setErrorCode(group.errorCode())
                                        .setTopics(
                                                group.topics().stream()
                                                        .map(
                                                                topic ->
                                                                        inOldForm(
                                                                                topic,
                                                                                group.errorCode()))
                                                        .toList()));
    }

    private static CompletableFuture<OffsetFetchResponseGroup> fetch(
            Call call, OffsetFetchRequestGroup group) {
        Caller caller = call.caller();
        return call.coordinator()
                .afterCommits(group.groupId())
                .thenCompose(done -> Groups.positions(caller, group.groupId()))
                .handle(
                        (positions, thrown) -> {
                            Map<Partition, GroupPosition> stored = new HashMap<>();
                            Map<String, List<Integer>> wanted = new LinkedHashMap<>();
                            for (GroupPosition position :
                                    thrown == null ? positions : List.<GroupPosition>of()) {
                                stored.put(
                                        new Partition(position.getTopic(), position.getPartition()),
                                        position);
                                if (group.topics() == null) {
                                    wanted.computeIfAbsent(
                                                    position.getTopic(), name -> new ArrayList<>())
                                            .add(position.getPartition());
                                }
                            }
                            if (group.topics() != null) {
                                group.topics()
                                        .forEach(
                                                topic ->
                                                        wanted.computeIfAbsent(
                                                                        topic.name(),
                                                                        name -> new ArrayList<>())
                                                                .addAll(topic.partitionIndexes()));
                            }
                            OffsetFetchResponseGroup answer =
                                    new OffsetFetchResponseGroup()
                                            .setGroupId(group.groupId())
                                            .setErrorCode(
                                                    (thrown == null
                                                                    ? Errors.NONE
                                                                    : KafkaErrors.ofGroup(
                                                                            Failures.of(thrown)))
                                                            .code());
                            wanted.forEach(
                                    (topic, partitions) ->
                                            answer.topics()
                                                    .add(
                                                            new OffsetFetchResponseTopics()
                                                                    .setName(topic)
                                                                    .setPartitions(
                                                                            partitions.stream()
                                                                                    .distinct()
                                                                                    .map(
                                                                                            number ->
                                                                                                    partition(
                                                                                                            number,
                                                                                                            stored
                                                                                                                    .get(
                                                                                                                            new Partition(
                                                                                                                                    topic,
                                                                                                                                    number))))
                                                                                    .toList())));
                            return answer;
                        });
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
                                .map(
                                        each ->
                                                new OffsetFetchResponsePartition()
                                                        .setPartitionIndex(each.partitionIndex())
                                                        .setCommittedOffset(each.committedOffset())
                                                        .setCommittedLeaderEpoch(
                                                                each.committedLeaderEpoch())
                                                        .setMetadata(each.metadata())
                                                        .setErrorCode(errorCode))
                                .toList());
    }
}
