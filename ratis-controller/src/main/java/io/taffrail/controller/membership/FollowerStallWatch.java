// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.quorum.QuorumMember;
import io.taffrail.controller.quorum.RaftPeerName;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Detects followers in the controllers' quorum that are in contact but make no progress. The
 * leader's sender to such a follower may hang, and another leader would use a new one. For one
 * thread; times in nanoseconds.
 */
public final class FollowerStallWatch {
    private static final long STUCK = Duration.ofSeconds(60).toNanos();
    private static final long REACHABLE_MS = Duration.ofSeconds(10).toMillis();

    private final Map<RaftPeerName, Progress> progress = new HashMap<>();

    private record Progress(long matchIndex, long since) {}

    /**
     * Checks the members, as their leader sees them.
     *
     * @return a member that was behind for a minute and made no progress
     */
    public Optional<RaftPeerName> look(List<QuorumMember> members, long committed, long now) {
        progress.keySet().retainAll(members.stream().map(QuorumMember::name).toList());
        Optional<RaftPeerName> stuck = Optional.empty();
        for (QuorumMember member : members) {
            if (isBehind(member, committed) && stoodStill(member, now)) {
                stuck = Optional.of(member.name());
            }
        }
        return stuck;
    }

    private boolean isBehind(QuorumMember member, long committed) {
        boolean behind =
                member.sinceContactMs().orElse(Long.MAX_VALUE) <= REACHABLE_MS
                        && member.matchIndex() < committed;
        if (!behind) {
            progress.remove(member.name());
        }
        return behind;
    }

    private boolean stoodStill(QuorumMember member, long now) {
        Progress before = progress.get(member.name());
        if (before == null || before.matchIndex() != member.matchIndex()) {
            progress.put(member.name(), new Progress(member.matchIndex(), now));
            return false;
        }
        return now - before.since() >= STUCK;
    }

    /** Starts again. Called when this member no longer leads, or has asked another one to lead. */
    public void reset() {
        progress.clear();
    }
}
