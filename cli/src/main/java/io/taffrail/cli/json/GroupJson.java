// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.json;

import com.fasterxml.jackson.core.JsonGenerator;
import io.taffrail.cli.JsonLines;
import io.taffrail.client.admin.GroupDescription;
import io.taffrail.client.admin.GroupMember;
import io.taffrail.client.admin.GroupProgress;
import io.taffrail.client.admin.GroupSummary;
import java.io.IOException;

/** JSON of the messages about consumer groups. */
public final class GroupJson {
    private GroupJson() {}

    /** Writes the fields of {@code GroupSummary}. */
    public static void summary(JsonGenerator json, GroupSummary group) throws IOException {
        json.writeStringField("groupId", group.groupId());
        ProtoJson.constant(json, "kind", "GROUP_KIND_", group.kind());
        ProtoJson.constant(json, "state", "GROUP_STATE_", group.state());
        json.writeNumberField("memberCount", group.memberCount());
    }

    /** Writes the fields of {@code DescribeGroupResponse}. */
    public static void description(JsonGenerator json, GroupDescription group) throws IOException {
        ProtoJson.message(json, "group", group.group(), GroupJson::summary);
        ProtoJson.messages(json, "members", group.members(), GroupJson::member);
        ProtoJson.messages(json, "partitions", group.partitions(), GroupJson::partition);
        json.writeArrayFieldStart("missingTopics");
        for (String topic : group.missingTopics()) {
            json.writeString(topic);
        }
        json.writeEndArray();
    }

    private static void member(JsonGenerator json, GroupMember member) throws IOException {
        json.writeStringField("memberId", member.memberId());
        json.writeStringField("clientId", member.clientId());
        json.writeStringField("address", member.address());
        json.writeBooleanField("connected", member.connected());
    }

    private static void partition(JsonGenerator json, GroupProgress partition) throws IOException {
        ProtoJson.message(json, "position", partition, GroupJson::groupPosition);
        json.writeStringField("memberId", partition.memberId());
        ProtoJson.optional(json, "lagRecords", partition.lagRecords());
        if (partition.lagTime().isPresent()) {
            ProtoJson.duration(json, "lagTime", partition.lagTime().get());
        }
        if (partition.commitTime().isPresent()) {
            json.writeStringField("commitTime", partition.commitTime().get().toString());
        }
    }

    private static void groupPosition(JsonGenerator json, GroupProgress partition)
            throws IOException {
        json.writeStringField("topic", partition.partition().topic());
        json.writeNumberField("partition", partition.partition().partition());
        ProtoJson.message(json, "position", partition, GroupJson::position);
        json.writeStringField("metadata", partition.metadata());
    }

    private static void position(JsonGenerator json, GroupProgress partition) throws IOException {
        JsonLines.int64(json, "offset", partition.offset());
        ProtoJson.optional(json, "leaderEpoch", partition.leaderEpoch());
    }
}
