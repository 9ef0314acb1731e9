// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.routing;

import com.google.rpc.Status;
import io.taffrail.api.v1.JoinResponse;
import io.taffrail.broker.coordinator.GroupAccess;
import io.taffrail.broker.state.metadata.ClusterView;
import io.taffrail.model.cluster.MetadataImage;
import java.util.List;

/**
 * Adds the names of the subscribed topics that do not exist to the {@code joined} response of a
 * group member. The broker that serves the client does this, because it knows a topic that the
 * client has just created through it, and the coordinator may not.
 */
record UnknownTopicsListener(GroupAccess.Listener member, List<String> topics, ClusterView cluster)
        implements GroupAccess.Listener {
    private static final int MAX_NAMES = 1_000;

    @Override
    public void onResponse(JoinResponse response) {
        member.onResponse(response.hasJoined() ? withUnknownTopics(response) : response);
    }

    private JoinResponse withUnknownTopics(JoinResponse response) {
        MetadataImage image = cluster.image();
        JoinResponse.Builder named = response.toBuilder();
        topics.stream()
                .filter(name -> image.topic(name).isEmpty())
                .distinct()
                .limit(MAX_NAMES)
                .forEach(named.getJoinedBuilder()::addUnknownTopics);
        return named.build();
    }

    @Override
    public void onEnd(Status why) {
        member.onEnd(why);
    }
}
