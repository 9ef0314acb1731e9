// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import io.taffrail.model.group.Assignor;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Holds one heartbeat of a member with Kafka's newer consumer protocol (KIP-848). A part that is
 * empty has not changed since the member's last heartbeat.
 *
 * @param epoch the member's, or {@link #JOINS}, {@link #LEAVES} or {@link #PAUSES}
 * @param owned numbers of the partitions that it reads, by topic id
 */
public record GroupHeartbeat(
        KafkaMemberIdentity sender,
        int epoch,
        String clientId,
        String address,
        Optional<String> rack,
        Optional<Integer> rebalanceTimeoutMs,
        Optional<List<String>> names,
        Optional<String> pattern,
        Optional<Assignor> assignor,
        Optional<Map<UUID, Set<Integer>>> owned) {
    public static final int JOINS = 0;
    public static final int LEAVES = -1;

    /** Epoch of a static member that stops, and means to come back. */
    public static final int PAUSES = -2;

    /**
     * Answer to a heartbeat.
     *
     * @param assignment empty if the member knows it
     * @param revision that of the group which must be stored before the answer is sent (N2)
     */
    public record Answer(
            KafkaGroupError verdict,
            int epoch,
            int intervalMs,
            Optional<Set<KafkaTopicSubscription.Partition>> assignment,
            long revision) {
        public static Answer refusal(KafkaGroupError verdict) {
            return new Answer(verdict, 0, 0, Optional.empty(), 0);
        }
    }

    /** Returns the member's profile after this heartbeat. */
    ConsumerMemberProfile update(ConsumerMemberProfile last) {
        ConsumerMemberProfile before = epoch == JOINS ? ConsumerMemberProfile.NONE : last;
        return new ConsumerMemberProfile(
                clientId,
                address,
                rack.orElse(before.rack()),
                rebalanceTimeoutMs.orElse(before.rebalanceTimeoutMs()),
                new KafkaTopicSubscription(
                        names.orElse(before.subscription().names()),
                        pattern.orElse(before.subscription().pattern())),
                assignor.or(before::assignor));
    }

    /** Returns whether all parts are there, as after an error or a lost answer. */
    boolean isFull() {
        return rebalanceTimeoutMs.isPresent()
                && owned.isPresent()
                && (names.isPresent() || pattern.isPresent());
    }

    /** Returns whether the member may still read a partition. */
    boolean mayOwn(KafkaTopicSubscription.Partition partition) {
        return owned.map(all ->
                        all.getOrDefault(partition.topicId(), Set.of())
                                .contains(partition.number()))
                .orElse(true);
    }

    /** Returns whether the member says that it reads no other partitions than these. */
    boolean ownsOnly(Set<KafkaTopicSubscription.Partition> partitions) {
        return owned.isPresent()
                && owned.get().values().stream().mapToLong(Set::size).sum()
                        == partitions.stream().filter(this::mayOwn).count();
    }
}
