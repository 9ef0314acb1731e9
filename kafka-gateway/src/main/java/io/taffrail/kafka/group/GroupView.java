// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.List;

/** State of a group of the classic protocol at one moment. */
public record GroupView(
        ClassicGroup.State state,
        int generation,
        String leaderId,
        String protocolType,
        String protocol,
        List<MemberView> members)
        implements Membership.View {
    @Override
    public List<Identity> identities() {
        return members.stream().map(MemberView::identity).toList();
    }

    @Override
    public int longestSessionMs() {
        return members.stream()
                .mapToInt(member -> member.terms().sessionTimeoutMs())
                .max()
                .orElse(0);
    }
}
