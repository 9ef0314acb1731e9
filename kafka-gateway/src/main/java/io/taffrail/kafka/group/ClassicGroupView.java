// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.List;

/**
 * Holds a snapshot of a group with Kafka's classic rebalance protocol: its state, generation,
 * leader and members.
 */
public record ClassicGroupView(
        ClassicGroup.State state,
        int generation,
        String leaderId,
        String protocolType,
        String protocol,
        List<ClassicMemberView> members)
        implements KafkaGroupMembership.View {
    @Override
    public List<KafkaMemberIdentity> identities() {
        return members.stream().map(ClassicMemberView::identity).toList();
    }

    @Override
    public int longestSessionMs() {
        return members.stream()
                .mapToInt(member -> member.terms().sessionTimeoutMs())
                .max()
                .orElse(0);
    }
}
