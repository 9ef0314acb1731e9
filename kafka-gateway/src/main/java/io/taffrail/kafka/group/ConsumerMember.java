// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Holds the changing state of one member of a {@code ConsumerGroup}, under Kafka's newer consumer
 * protocol (KIP-848): its subscription, epoch, deadlines and partitions. {@code
 * ConsumerGroupView.Member} explains the fields.
 */
final class ConsumerMember {
    final Map<KafkaTopicSubscription.Partition, Integer> held = new LinkedHashMap<>();
    final Set<KafkaTopicSubscription.Partition> assigned = new LinkedHashSet<>();
    final Set<KafkaTopicSubscription.Partition> target = new LinkedHashSet<>();
    KafkaMemberIdentity identity;
    int epoch;
    int previousEpoch;
    long sessionEndMs;
    long revocationEndMs;

    /** Revision of the group that last changed its subscription, epoch or partitions (N2). */
    long revision;

    private ConsumerMemberProfile profile = ConsumerMemberProfile.NONE;
    private List<KafkaTopicSubscription.Topic> topics = List.of();
    private long describedBytes;

    ConsumerMember(KafkaMemberIdentity identity) {
        this.identity = identity;
    }

    String id() {
        return identity.memberId();
    }

    ConsumerMemberProfile profile() {
        return profile;
    }

    List<KafkaTopicSubscription.Topic> topics() {
        return topics;
    }

    /** Returns whether anything has changed that a new coordinator must know. */
    boolean describe(ConsumerMemberProfile next, List<KafkaTopicSubscription.Topic> found) {
        boolean changes =
                !next.subscription().equals(profile.subscription())
                        || !next.assignor().equals(profile.assignor())
                        || !found.equals(topics);
        profile = next;
        topics = found;
        if (changes) {
            describedBytes = next.subscription().bytes() + 128L * found.size();
        }
        return changes;
    }

    boolean isPaused() {
        return epoch == GroupHeartbeat.PAUSES;
    }

    boolean isRevoking() {
        return held.size() > assigned.size();
    }

    boolean hasTarget() {
        return !isRevoking() && assigned.size() == target.size();
    }

    boolean isExpired(long nowMs) {
        return nowMs >= sessionEndMs || (isRevoking() && nowMs >= revocationEndMs);
    }

    long bytes() {
        return 1_024
                + profile.clientId().length()
                + describedBytes
                + ConsumerGroup.PARTITION_BYTES / 2 * (held.size() + target.size());
    }

    ConsumerGroupView.Member view() {
        return new ConsumerGroupView.Member(
                identity,
                profile,
                topics,
                epoch,
                previousEpoch,
                new LinkedHashMap<>(held),
                new LinkedHashSet<>(assigned),
                new LinkedHashSet<>(target));
    }
}
