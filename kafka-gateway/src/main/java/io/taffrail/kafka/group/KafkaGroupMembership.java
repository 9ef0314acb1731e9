// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Defines what the gateway's coordinator needs of a Kafka consumer group, whether that uses the
 * classic protocol or the newer one (KIP-848): its members, their timeouts, and who may commit. For
 * one thread.
 */
public sealed interface KafkaGroupMembership permits ClassicGroup, ConsumerGroup {
    /** State of a group at one moment. */
    sealed interface View permits ClassicGroupView, ConsumerGroupView {
        ClassicGroup.State state();

        List<KafkaMemberIdentity> identities();

        /** Returns the time for which the members outlast their coordinator. */
        int longestSessionMs();
    }

    /** Applies the timeouts. */
    void tick(long nowMs);

    /** Removes a member. An operator may name a static member without its id. */
    KafkaGroupError leave(long nowMs, KafkaMemberIdentity sender);

    /** Removes the members of a principal that has lost its permission. */
    void dismiss(long nowMs, String principal);

    /** Returns whether positions in these partitions, by topic name, may be committed. */
    KafkaGroupError mayCommit(
            long nowMs,
            KafkaMemberIdentity sender,
            int epoch,
            Map<String, Set<Integer>> partitions);

    boolean has(KafkaMemberIdentity sender);

    /** Returns the principal that has joined with this member id, or else with this instance id. */
    Optional<String> principalOf(KafkaMemberIdentity named);

    /** Returns a number that rises whenever assignments or their owners change. */
    long revision();

    int size();

    /** Returns whether the group has no member, and expects none. */
    boolean isUnused();

    ClassicGroup.State state();

    View view();

    /** Returns an estimate of the group's memory. */
    long bytes();
}
