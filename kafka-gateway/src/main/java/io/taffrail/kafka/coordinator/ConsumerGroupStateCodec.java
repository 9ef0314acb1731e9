// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import com.google.common.base.Enums;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.taffrail.kafka.group.ClassicGroup;
import io.taffrail.kafka.group.ConsumerGroupView;
import io.taffrail.kafka.group.ConsumerMemberProfile;
import io.taffrail.kafka.group.KafkaMemberIdentity;
import io.taffrail.kafka.group.KafkaTopicSubscription;
import io.taffrail.model.group.Assignor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Encodes and decodes the state of a group with Kafka's newer consumer protocol (KIP-848), as a
 * part of {@link GroupStateCodec}. Members mostly have the same subscription and topics, so a
 * member repeats them only if they differ from those of the one before it.
 */
final class ConsumerGroupStateCodec {
    private ConsumerGroupStateCodec() {}

    static void write(ConsumerGroupView group, CodedOutputStream out) throws IOException {
        out.writeBoolNoTag(group.state() == ClassicGroup.State.STABLE);
        out.writeInt32NoTag(group.epoch());
        ConsumerGroupView.Member last = null;
        for (ConsumerGroupView.Member member : group.members()) {
            ConsumerMemberProfile profile = member.profile();
            GroupStateCodec.write(member.identity(), out);
            boolean isAlike =
                    last != null
                            && last.profile().subscription().equals(profile.subscription())
                            && last.topics().equals(member.topics());
            out.writeBoolNoTag(isAlike);
            if (!isAlike) {
                writeTopics(member, out);
            }
            out.writeStringNoTag(profile.clientId());
            out.writeStringNoTag(profile.address());
            out.writeStringNoTag(profile.rack());
            out.writeInt32NoTag(profile.rebalanceTimeoutMs());
            out.writeStringNoTag(profile.assignor().map(Assignor::name).orElse(""));
            out.writeSInt32NoTag(member.epoch());
            out.writeSInt32NoTag(member.previousEpoch());
            writePartitions(member, out);
            last = member;
        }
    }

    private static void writeTopics(ConsumerGroupView.Member member, CodedOutputStream out)
            throws IOException {
        KafkaTopicSubscription subscription = member.profile().subscription();
        out.writeInt32NoTag(subscription.names().size());
        for (String name : subscription.names()) {
            out.writeStringNoTag(name);
        }
        out.writeStringNoTag(subscription.pattern());
        out.writeInt32NoTag(member.topics().size());
        for (KafkaTopicSubscription.Topic topic : member.topics()) {
            write(topic.name(), topic.id(), out);
            out.writeInt32NoTag(topic.partitions());
        }
    }

    private static void writePartitions(ConsumerGroupView.Member member, CodedOutputStream out)
            throws IOException {
        Collection<List<KafkaTopicSubscription.Partition>> topics =
                member.held().keySet().stream()
                        .collect(
                                Collectors.groupingBy(
                                        KafkaTopicSubscription.Partition::topicId,
                                        LinkedHashMap::new,
                                        Collectors.toList()))
                        .values();
        out.writeInt32NoTag(topics.size());
        for (List<KafkaTopicSubscription.Partition> partitions : topics) {
            write(partitions.get(0).topic(), partitions.get(0).topicId(), out);
            out.writeInt32NoTag(partitions.size());
            for (KafkaTopicSubscription.Partition partition : partitions) {
                out.writeInt32NoTag(partition.number());
                out.writeInt32NoTag(member.held().get(partition));
                out.writeBoolNoTag(member.assigned().contains(partition));
            }
        }
    }

    private static void write(String name, UUID id, CodedOutputStream out) throws IOException {
        out.writeStringNoTag(name);
        out.writeFixed64NoTag(id.getMostSignificantBits());
        out.writeFixed64NoTag(id.getLeastSignificantBits());
    }

    static ConsumerGroupView read(CodedInputStream in) throws IOException {
        ClassicGroup.State state =
                in.readBool() ? ClassicGroup.State.STABLE : ClassicGroup.State.PREPARING_REBALANCE;
        int epoch = in.readInt32();
        List<ConsumerGroupView.Member> members = new ArrayList<>();
        KafkaTopicSubscription subscription = KafkaTopicSubscription.NONE;
        List<KafkaTopicSubscription.Topic> topics = List.of();
        while (!in.isAtEnd()) {
            KafkaMemberIdentity identity = GroupStateCodec.identity(in);
            if (!in.readBool()) {
                subscription = new KafkaTopicSubscription(names(in), in.readString());
                topics = topics(in);
            }
            ConsumerMemberProfile profile =
                    new ConsumerMemberProfile(
                            in.readString(),
                            in.readString(),
                            in.readString(),
                            in.readInt32(),
                            subscription,
                            Enums.getIfPresent(Assignor.class, in.readString()).toJavaUtil());
            ConsumerGroupView.Member member =
                    new ConsumerGroupView.Member(
                            identity,
                            profile,
                            topics,
                            in.readSInt32(),
                            in.readSInt32(),
                            new LinkedHashMap<>(),
                            new LinkedHashSet<>(),
                            Set.of());
            readPartitions(in, member);
            members.add(member);
        }
        return new ConsumerGroupView(state, epoch, Assignor.UNIFORM, members);
    }

    private static List<String> names(CodedInputStream in) throws IOException {
        List<String> names = new ArrayList<>();
        for (int left = in.readInt32(); left > 0; left--) {
            names.add(in.readString());
        }
        return names;
    }

    private static List<KafkaTopicSubscription.Topic> topics(CodedInputStream in)
            throws IOException {
        List<KafkaTopicSubscription.Topic> topics = new ArrayList<>();
        for (int left = in.readInt32(); left > 0; left--) {
            topics.add(
                    new KafkaTopicSubscription.Topic(
                            in.readString(), id(in), Math.max(0, in.readInt32())));
        }
        return topics;
    }

    private static void readPartitions(CodedInputStream in, ConsumerGroupView.Member member)
            throws IOException {
        for (int topics = in.readInt32(); topics > 0; topics--) {
            String name = in.readString();
            UUID id = id(in);
            for (int left = in.readInt32(); left > 0; left--) {
                KafkaTopicSubscription.Partition partition =
                        new KafkaTopicSubscription.Partition(name, id, in.readInt32());
                member.held().put(partition, in.readInt32());
                if (in.readBool()) {
                    member.assigned().add(partition);
                }
            }
        }
    }

    private static UUID id(CodedInputStream in) throws IOException {
        return new UUID(in.readFixed64(), in.readFixed64());
    }
}
