// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.GroupMember;
import io.taffrail.api.v1.GroupSummary;
import io.taffrail.api.v1.LeasedMember;
import io.taffrail.api.v1.OwnedPartitions;
import io.taffrail.kafka.group.ClassicGroup;
import io.taffrail.kafka.group.GroupView;
import io.taffrail.kafka.group.MemberView;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;

/** Translator of the state of groups between the tools of Kafka and those of the cluster. */
public final class GroupReports {
    /** Limit of the labels that the cluster shows. */
    private static final int LABEL_CHARS = 80;

    private GroupReports() {}

    /** Returns the members as the cluster's tools show them. */
    public static List<LeasedMember> members(GroupView group) {
        return group.members().stream()
                .map(
                        member ->
                                LeasedMember.newBuilder()
                                        .setMember(
                                                GroupMember.newBuilder()
                                                        .setMemberId(member.identity().memberId())
                                                        .setClientId(
                                                                label(member.terms().clientId()))
                                                        .setAddress(member.terms().address())
                                                        .setConnected(true))
                                        .addAllOwned(
                                                group.protocolType()
                                                                .equals(
                                                                        ConsumerProtocol
                                                                                .PROTOCOL_TYPE)
                                                        ? owned(member.assignment())
                                                        : List.of())
                                        .build())
                .toList();
    }

    private static String label(String text) {
        return text.substring(0, Math.min(LABEL_CHARS, text.length()));
    }

    private static List<OwnedPartitions> owned(ByteString assignment) {
        try {
            // Later versions only add fields at the end.
            CountingReader reader = new CountingReader(assignment.asReadOnlyByteBuffer());
            reader.readShort();
            return new ConsumerProtocolAssignment(reader, (short) 0)
                    .assignedPartitions().stream()
                            .filter(topic -> Topic.isValid(topic.topic()))
                            .map(
                                    topic ->
                                            OwnedPartitions.newBuilder()
                                                    .setTopic(topic.topic())
                                                    .addAllPartitions(
                                                            topic.partitions().stream()
                                                                    .filter(number -> number >= 0)
                                                                    .toList())
                                                    .build())
                            .toList();
        } catch (RuntimeException e) { // none yet, or one that only its members understand
            return List.of();
        }
    }

    /** Returns the topics that the members subscribe to, or empty if only they understand that. */
    static Optional<Set<String>> subscriptions(GroupView group) {
        Set<String> topics = new HashSet<>();
        for (MemberView member : group.members()) {
            if (!group.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE)) {
                return Optional.empty();
            }
            try {
                CountingReader reader =
                        new CountingReader(
                                member.terms()
                                        .protocols()
                                        .get(0)
                                        .metadata()
                                        .asReadOnlyByteBuffer());
                reader.readShort();
                topics.addAll(new ConsumerProtocolSubscription(reader, (short) 0).topics());
            } catch (RuntimeException e) {
                return Optional.empty();
            }
        }
        return Optional.of(topics);
    }

    static String state(ClassicGroup.State state) {
        return switch (state) {
            case EMPTY -> "Empty";
            case PREPARING_REBALANCE -> "PreparingRebalance";
            case COMPLETING_REBALANCE -> "CompletingRebalance";
            case STABLE -> "Stable";
        };
    }

    static String state(GroupSummary group) {
        return state(
                switch (group.getState()) {
                    case GROUP_STATE_STABLE -> ClassicGroup.State.STABLE;
                    case GROUP_STATE_REBALANCING -> ClassicGroup.State.PREPARING_REBALANCE;
                    default -> ClassicGroup.State.EMPTY;
                });
    }

    /** Returns the protocol type. The cluster's own groups consume records too. */
    static String protocolType(GroupSummary group) {
        return group.getLeaseProtocol().isEmpty()
                ? ConsumerProtocol.PROTOCOL_TYPE
                : group.getLeaseProtocol();
    }
}
