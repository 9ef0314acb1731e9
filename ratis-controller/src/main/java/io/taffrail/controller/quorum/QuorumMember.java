// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.quorum;

import java.util.OptionalLong;

/**
 * Member of the group as its leader sees it.
 *
 * @param raftAddress host:port; empty if not known
 * @param apiAddress host:port of its node's API; empty if not known
 * @param voter false while it catches up before it may vote
 * @param matchIndex index up to which its log is known to match the leader's
 * @param sinceContactMs time since the leader's last contact with it; empty for the leader itself
 */
public record QuorumMember(
        RaftPeerName name,
        String raftAddress,
        String apiAddress,
        boolean voter,
        long matchIndex,
        OptionalLong sinceContactMs) {}
