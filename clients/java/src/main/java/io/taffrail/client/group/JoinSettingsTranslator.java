// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import io.taffrail.api.v1.Assignor;
import io.taffrail.api.v1.Membership;
import io.taffrail.client.GroupConsumerSettings;
import io.taffrail.client.connection.StartFromTranslator;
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
                        .setStart(StartFromTranslator.toProto(settings.start()))
                        .setClientId(clientId)
                        .setAssignor(
                                settings.assignor() == GroupConsumerSettings.Assignor.RANGE
                                        ? Assignor.ASSIGNOR_RANGE
                                        : Assignor.ASSIGNOR_UNIFORM);
        settings.memberId().ifPresent(terms::setMemberId);
        return terms.build();
    }
}
