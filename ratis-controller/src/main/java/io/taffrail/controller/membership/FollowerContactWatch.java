// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.quorum.QuorumMember;
import io.taffrail.controller.quorum.RaftPeerName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Reports once when the quorum's leader loses contact with a follower, and once when the follower
 * is back. Ratis would log every failed attempt to reach it, so the logging configuration silences
 * Ratis. For one thread.
 */
public final class FollowerContactWatch {
    private static final long LOST_MS = Duration.ofSeconds(3).toMillis();

    private final Set<RaftPeerName> lost = new HashSet<>();

    /**
     * Checks the members, as their leader sees them.
     *
     * @return messages for the operator
     */
    public List<String> look(List<QuorumMember> members) {
        lost.retainAll(members.stream().map(QuorumMember::name).toList());
        List<String> news = new ArrayList<>();
        for (QuorumMember member : members) {
            boolean silent = member.sinceContactMs().orElse(0) >= LOST_MS;
            if (silent && lost.add(member.name())) {
                news.add(
                        "controller %s at %s is out of contact: it has not answered for %d ms"
                                .formatted(
                                        member.name(),
                                        member.raftAddress(),
                                        member.sinceContactMs().getAsLong()));
            } else if (!silent && lost.remove(member.name())) {
                news.add("controller %s is back in contact".formatted(member.name()));
            }
        }
        return news;
    }

    /** Starts again. Called when this member no longer leads. */
    public void reset() {
        lost.clear();
    }
}
