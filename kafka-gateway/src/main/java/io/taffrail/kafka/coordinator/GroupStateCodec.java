// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.coordinator;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import io.taffrail.kafka.group.ClassicGroup;
import io.taffrail.kafka.group.ClassicGroupView;
import io.taffrail.kafka.group.ClassicJoinRequest;
import io.taffrail.kafka.group.ClassicMemberView;
import io.taffrail.kafka.group.ConsumerGroupView;
import io.taffrail.kafka.group.KafkaGroupMembership;
import io.taffrail.kafka.group.KafkaMemberIdentity;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Encodes and decodes the members and assignments of a Kafka group, so that the next gateway that
 * holds the group's lease can continue with them. The format is a version, and then the fields in
 * the order of {@link #write}, as protobuf's values without tags.
 */
final class GroupStateCodec {
    /** Limit of LeaseGroupRequest.handover. */
    static final int MAX_BYTES = 512 << 10;

    private static final int CLASSIC = 1;
    private static final int CONSUMER = 2;

    private GroupStateCodec() {}

    static ByteString write(KafkaGroupMembership.View group) {
        ByteString.Output bytes = ByteString.newOutput();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            if (group instanceof ConsumerGroupView consumers) {
                out.writeInt32NoTag(CONSUMER);
                ConsumerGroupStateCodec.write(consumers, out);
            } else {
                out.writeInt32NoTag(CLASSIC);
                write((ClassicGroupView) group, out);
            }
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteString();
    }

    private static void write(ClassicGroupView group, CodedOutputStream out) throws IOException {
        out.writeBoolNoTag(group.state() == ClassicGroup.State.STABLE);
        out.writeInt32NoTag(group.generation());
        out.writeStringNoTag(group.leaderId());
        out.writeStringNoTag(group.protocolType());
        out.writeStringNoTag(group.protocol());
        for (ClassicMemberView member : group.members()) {
            write(member.identity(), out);
            write(member.terms(), out);
            out.writeBytesNoTag(member.assignment());
        }
    }

    static void write(KafkaMemberIdentity identity, CodedOutputStream out) throws IOException {
        out.writeStringNoTag(identity.memberId());
        out.writeBoolNoTag(identity.instanceId().isPresent());
        if (identity.instanceId().isPresent()) {
            out.writeStringNoTag(identity.instanceId().get());
        }
        out.writeStringNoTag(identity.principal());
    }

    private static void write(ClassicJoinRequest terms, CodedOutputStream out) throws IOException {
        out.writeStringNoTag(terms.clientId());
        out.writeStringNoTag(terms.address());
        out.writeInt32NoTag(terms.sessionTimeoutMs());
        out.writeInt32NoTag(terms.rebalanceTimeoutMs());
        out.writeStringNoTag(terms.protocolType());
        out.writeInt32NoTag(terms.protocols().size());
        for (ClassicJoinRequest.Protocol protocol : terms.protocols()) {
            out.writeStringNoTag(protocol.name());
            out.writeBytesNoTag(protocol.metadata());
        }
        out.writeBoolNoTag(terms.expectsId());
        out.writeBoolNoTag(terms.canSkipAssignment());
    }

    /** Returns empty if there is no group, or another program or version has written the bytes. */
    static Optional<KafkaGroupMembership.View> read(ByteString bytes) {
        CodedInputStream in = bytes.newCodedInput();
        try {
            int version = in.isAtEnd() ? 0 : in.readInt32();
            if (version == CONSUMER) {
                return Optional.of(ConsumerGroupStateCodec.read(in));
            }
            if (version != CLASSIC) {
                return Optional.empty();
            }
            return Optional.of(
                    new ClassicGroupView(
                            in.readBool()
                                    ? ClassicGroup.State.STABLE
                                    : ClassicGroup.State.PREPARING_REBALANCE,
                            in.readInt32(),
                            in.readString(),
                            in.readString(),
                            in.readString(),
                            members(in)));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    private static List<ClassicMemberView> members(CodedInputStream in) throws IOException {
        List<ClassicMemberView> members = new ArrayList<>();
        while (!in.isAtEnd()) {
            KafkaMemberIdentity identity = identity(in);
            ClassicJoinRequest terms =
                    new ClassicJoinRequest(
                            in.readString(),
                            in.readString(),
                            in.readInt32(),
                            in.readInt32(),
                            in.readString(),
                            protocols(in),
                            in.readBool(),
                            in.readBool());
            members.add(new ClassicMemberView(identity, terms, ByteString.EMPTY, in.readBytes()));
        }
        return members;
    }

    static KafkaMemberIdentity identity(CodedInputStream in) throws IOException {
        return new KafkaMemberIdentity(
                in.readString(),
                in.readBool() ? Optional.of(in.readString()) : Optional.empty(),
                in.readString());
    }

    private static List<ClassicJoinRequest.Protocol> protocols(CodedInputStream in)
            throws IOException {
        List<ClassicJoinRequest.Protocol> protocols = new ArrayList<>();
        for (int left = in.readInt32(); left > 0; left--) {
            protocols.add(new ClassicJoinRequest.Protocol(in.readString(), in.readBytes()));
        }
        return protocols;
    }
}
