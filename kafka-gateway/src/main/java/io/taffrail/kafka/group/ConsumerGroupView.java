// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import io.taffrail.model.group.Assignor;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Holds a snapshot of a {@code ConsumerGroup}, a group under Kafka's newer consumer protocol
 * (KIP-848), with its members and their partitions.
 */
public record ConsumerGroupView(
        ClassicGroup.State state, int epoch, Assignor assignor, List<Member> members)
        implements KafkaGroupMembership.View {
    /**
     * State of a member.
     *
     * @param held partitions that no other member may get, with the epochs in which this one got
     *     them
     * @param assigned those that it may go on reading. It must give up the others
     */
    public record Member(
            KafkaMemberIdentity identity,
            ConsumerMemberProfile profile,
            List<KafkaTopicSubscription.Topic> topics,
            int epoch,
            int previousEpoch,
            Map<KafkaTopicSubscription.Partition, Integer> held,
            Set<KafkaTopicSubscription.Partition> assigned,
            Set<KafkaTopicSubscription.Partition> target) {}

    @Override
    public List<KafkaMemberIdentity> identities() {
        return members.stream().map(Member::identity).toList();
    }

    @Override
    public int longestSessionMs() {
        return ConsumerGroup.SESSION_MS;
    }
}
