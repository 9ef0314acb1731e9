// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.protocol.groups;

import com.google.protobuf.ByteString;
import io.taffrail.api.v1.GroupMember;
import io.taffrail.api.v1.GroupState;
import io.taffrail.api.v1.GroupSummary;
import io.taffrail.api.v1.LeaseGroupRequest;
import io.taffrail.api.v1.LeasedMember;
import io.taffrail.api.v1.OwnedPartitions;
import io.taffrail.kafka.group.ClassicGroup;
import io.taffrail.kafka.group.ClassicGroupView;
import io.taffrail.kafka.group.ClassicJoinRequest;
import io.taffrail.kafka.group.ClassicMemberView;
import io.taffrail.kafka.group.ConsumerGroupView;
import io.taffrail.kafka.group.ConsumerMemberProfile;
import io.taffrail.kafka.group.KafkaGroupMembership;
import io.taffrail.kafka.group.KafkaTopicSubscription;
import io.taffrail.kafka.protocol.session.CountingReader;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.internals.ConsumerProtocol;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;

/**
 * Translates the state of consumer groups in both directions, so that the cluster's tools can show
 * Kafka's groups, and Kafka's tools the cluster's.
 */
public final class KafkaGroupTranslator {
    /** Limit of the labels that the cluster shows. */
    private static final int LABEL_CHARS = 80;

    /** Protocol in the lease of a group whose members have group.protocol=consumer. */
    private static final String NEWER_PROTOCOL = "consumer-kip-848";

    private static final String RECONCILING = "Reconciling";

    private KafkaGroupTranslator() {}

    /** Returns the protocol and the members, as the cluster's tools show them. */
    public static LeaseGroupRequest.Builder report(KafkaGroupMembership.View view) {
        ClassicGroupView group = inClassicForm(view);
        return LeaseGroupRequest.newBuilder()
                .setProtocol(
                        view instanceof ConsumerGroupView ? NEWER_PROTOCOL : group.protocolType())
                .addAllMembers(members(group));
    }

    /** Returns a group as tools see it that know only the classic protocol. */
    static ClassicGroupView inClassicForm(KafkaGroupMembership.View view) {
        if (view instanceof ConsumerGroupView group) {
            String assignor = group.assignor().name().toLowerCase(Locale.ROOT);
            return new ClassicGroupView(
                    group.state(),
                    group.epoch(),
                    "",
                    ConsumerProtocol.PROTOCOL_TYPE,
                    assignor,
                    group.members().stream()
                            .map(member -> inClassicForm(member, assignor))
                            .toList());
        }
        return (ClassicGroupView) view;
    }

    private static ClassicMemberView inClassicForm(
            ConsumerGroupView.Member member, String assignor) {
        ConsumerMemberProfile profile = member.profile();
        ByteString metadata =
                bytesOf(
                        new ConsumerProtocolSubscription()
                                .setTopics(
                                        member.topics().stream()
                                                .map(KafkaTopicSubscription.Topic::name)
                                                .toList()));
        ConsumerProtocolAssignment assignment = new ConsumerProtocolAssignment();
        assignment
                .assignedPartitions()
                .addAll(
                        byTopic(
                                member.assigned(),
                                (first, numbers) ->
                                        new ConsumerProtocolAssignment.TopicPartition()
                                                .setTopic(first.topic())
                                                .setPartitions(numbers)));
        ClassicJoinRequest terms =
                new ClassicJoinRequest(
                        profile.clientId(),
                        profile.address(),
                        0,
                        profile.rebalanceTimeoutMs(),
                        ConsumerProtocol.PROTOCOL_TYPE,
                        List.of(new ClassicJoinRequest.Protocol(assignor, metadata)),
                        false,
                        false);
        return new ClassicMemberView(member.identity(), terms, metadata, bytesOf(assignment));
    }

    private static ByteString bytesOf(ApiMessage message) {
        return ByteString.copyFrom(MessageUtil.toVersionPrefixedByteBuffer((short) 0, message));
    }

    /** Returns one entry for each topic, made from any of its partitions and all their numbers. */
    static <T> List<T> byTopic(
            Set<KafkaTopicSubscription.Partition> partitions,
            BiFunction<KafkaTopicSubscription.Partition, List<Integer>, T> entry) {
        return partitions.stream()
                .collect(
                        Collectors.groupingBy(
                                KafkaTopicSubscription.Partition::topicId,
                                LinkedHashMap::new,
                                Collectors.toList()))
                .values()
                .stream()
                .map(all ->
                        entry.apply(
                                all.get(0),
                                all.stream()
                                        .map(KafkaTopicSubscription.Partition::number)
                                        .sorted()
                                        .toList()))
                .toList();
    }

    static String host(String address) {
        return "/" + address.replaceFirst(":\\d+$", "");
    }

    static boolean hasNewerProtocol(GroupSummary group) {
        return group.getLeaseProtocol().equals(NEWER_PROTOCOL);
    }

    static String consumerState(ClassicGroup.State state) {
        return state == ClassicGroup.State.PREPARING_REBALANCE ? RECONCILING : state(state);
    }

    private static List<LeasedMember> members(ClassicGroupView group) {
        return group.members().stream()
                .map(member ->
                        LeasedMember.newBuilder()
                                .setMember(
                                        GroupMember.newBuilder()
                                                .setMemberId(member.identity().memberId())
                                                .setClientId(label(member.terms().clientId()))
                                                .setAddress(member.terms().address())
                                                .setConnected(true))
                                .addAllOwned(
                                        group.protocolType().equals(ConsumerProtocol.PROTOCOL_TYPE)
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
                            .map(topic ->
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
    static Optional<Set<String>> subscriptions(ClassicGroupView group) {
        Set<String> topics = new HashSet<>();
        for (ClassicMemberView member : group.members()) {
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
        if (hasNewerProtocol(group) && group.getState() == GroupState.GROUP_STATE_REBALANCING) {
            return RECONCILING;
        }
        return state(
                switch (group.getState()) {
                    case GROUP_STATE_STABLE -> ClassicGroup.State.STABLE;
                    case GROUP_STATE_REBALANCING -> ClassicGroup.State.PREPARING_REBALANCE;
                    default -> ClassicGroup.State.EMPTY;
                });
    }

    /** Returns the protocol type. The cluster's own groups consume records too. */
    static String protocolType(GroupSummary group) {
        return group.getLeaseProtocol().isEmpty() || hasNewerProtocol(group)
                ? ConsumerProtocol.PROTOCOL_TYPE
                : group.getLeaseProtocol();
    }
}
