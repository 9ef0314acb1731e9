// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import io.taffrail.api.v1.Anchor;
import io.taffrail.api.v1.Assignor;
import io.taffrail.api.v1.Membership;
import io.taffrail.api.v1.StartPosition;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.StartFrom;
import java.util.Collection;

/**
 * Translates the settings of a group consumer to the protobuf message with which it joins its
 * group.
 */
final class JoinSettingsTranslator {
    private JoinSettingsTranslator() {}

    static Membership of(
            String groupId,
            Collection<String> topics,
            GroupConsumerSettings settings,
            String clientId) {
        Membership.Builder terms =
                Membership.newBuilder()
                        .setGroupId(groupId)
                        .addAllTopics(topics)
                        .setRejoinTimeoutMs((int) settings.rejoinTimeout().toMillis())
                        .setReleaseTimeoutMs((int) settings.releaseTimeout().toMillis())
                        .setStart(start(settings.start()))
                        .setClientId(clientId)
                        .setAssignor(
                                settings.assignor() == GroupConsumerSettings.Assignor.RANGE
                                        ? Assignor.ASSIGNOR_RANGE
                                        : Assignor.ASSIGNOR_UNIFORM);
        settings.memberId().ifPresent(terms::setMemberId);
        return terms.build();
    }

    private static StartPosition.Builder start(StartFrom start) {
        StartPosition.Builder position = StartPosition.newBuilder();
        if (start instanceof StartFrom.AtTimestamp time) {
            return position.setTimestampMs(time.timestampMs());
        }
        if (start instanceof StartFrom.LastRecords last) {
            return position.setLastRecords(last.count());
        }
        return position.setAnchor(
                start instanceof StartFrom.Earliest
                        ? Anchor.ANCHOR_EARLIEST
                        : Anchor.ANCHOR_LATEST);
    }
}
