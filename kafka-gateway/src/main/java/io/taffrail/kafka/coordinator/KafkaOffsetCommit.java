// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import static io.taffrail.kafka.coordinator.LeaseKeeper.nowMs;

import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.Writer;
import io.taffrail.kafka.group.KafkaGroupError;
import io.taffrail.kafka.group.KafkaGroupMembership;
import io.taffrail.kafka.group.KafkaMemberIdentity;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Holds the offsets that a Kafka client wants to commit for a group, alone or in a transaction, and
 * decides whether the group allows it.
 *
 * @param generation below 0 from a program that is no member
 * @param writer present if they take effect with its transaction
 */
public record KafkaOffsetCommit(
        String groupId,
        KafkaMemberIdentity sender,
        int generation,
        List<GroupPosition> positions,
        Optional<Writer> writer) {
    /**
     * Returns whether the group allows it. As in Kafka, a producer need not name a member, may be
     * another user than that member, and need not wait for a rebalance.
     */
    KafkaGroupError verdictIn(KafkaGroupMembership members, long nowMs) {
        Map<String, Set<Integer>> partitions =
                positions.stream()
                        .collect(
                                Collectors.groupingBy(
                                        GroupPosition::getTopic,
                                        Collectors.mapping(
                                                GroupPosition::getPartition, Collectors.toSet())));
        if (writer.isEmpty()) {
            return members.mayCommit(nowMs, sender, generation, partitions);
        }
        if (generation < 0 && sender.memberId().isEmpty()) {
            return KafkaGroupError.NONE;
        }
        KafkaMemberIdentity member =
                new KafkaMemberIdentity(
                        sender.memberId(),
                        sender.instanceId(),
                        members.principalOf(sender).orElse(sender.principal()));
        KafkaGroupError verdict = members.mayCommit(nowMs, member, generation, partitions);
        return verdict == KafkaGroupError.REBALANCE_IN_PROGRESS ? KafkaGroupError.NONE : verdict;
    }

    /**
     * Names the topics that the member has read, so that a new one with such a name gets no
     * position (N3).
     */
    List<GroupPosition> positionsIn(Map<String, UUID> topicIds) {
        return positions.stream()
                .map(each ->
                        each.toBuilder()
                                .setTopicId(Objects.toString(topicIds.get(each.getTopic()), ""))
                                .build())
                .toList();
    }
}
