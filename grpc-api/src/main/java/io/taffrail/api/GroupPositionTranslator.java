// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import io.taffrail.api.v1.GroupPosition;
import io.taffrail.model.RefusedException;
import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.group.GrantedPosition;
import java.util.ArrayList;
import java.util.List;

/**
 * Converts the positions of a consumer group's member, each an offset in an assigned partition,
 * between the model and protobuf. It refuses invalid ones with the name of the field.
 */
public final class GroupPositionTranslator {
    private GroupPositionTranslator() {}

    /**
     * Translates positions that a broker or a member sent.
     *
     * @param field name of the list in the message
     * @throws RefusedException with the name of the invalid field
     */
    public static List<GrantedPosition> toModel(String field, List<GroupPosition> positions)
            throws RefusedException {
        List<GrantedPosition> translated = new ArrayList<>(positions.size());
        for (GroupPosition position : positions) {
            translated.add(toModel(field + "[" + translated.size() + "]", position));
        }
        return translated;
    }

    private static GrantedPosition toModel(String field, GroupPosition position)
            throws RefusedException {
        if (position.getPosition().getOffset() < 0) {
            throw RefusedException.invalidArgument(
                    field + ".position.offset", "must not be negative");
        }
        try {
            return new GrantedPosition(
                    new TopicPartition(
                            position.getTopic(),
                            TopicId.parse(position.getTopicId()),
                            position.getPartition()),
                    position.getGrant(),
                    PositionTranslator.toModel(position.getPosition()),
                    position.getMetadata());
        } catch (IllegalArgumentException e) {
            throw RefusedException.invalidArgument(
                    field, "must name a partition as the broker did: " + e.getMessage());
        }
    }

    public static List<GroupPosition> toProto(List<GrantedPosition> positions) {
        return positions.stream().map(GroupPositionTranslator::toProto).toList();
    }

    public static GroupPosition toProto(GrantedPosition position) {
        return GroupPosition.newBuilder()
                .setTopic(position.partition().topic())
                .setPartition(position.partition().partition())
                .setTopicId(position.partition().topicId().toString())
                .setGrant(position.grant())
                .setPosition(PositionTranslator.toProto(position.position()))
                .setMetadata(position.metadata())
                .build();
    }

    /**
     * Returns a position that a transaction may store (T6).
     *
     * @param earlierEndOffset end of the records before the transaction
     * @param firstOffset offset of its first record; the lower one after an unclean election or a
     *     seek
     */
    public static GroupPosition toContinuing(
            GrantedPosition to, long earlierEndOffset, long firstOffset) {
        return toProto(to).toBuilder()
                .setFromOffset(Math.min(earlierEndOffset, firstOffset))
                .setGapEndOffset(Math.max(earlierEndOffset, firstOffset))
                .build();
    }
}
