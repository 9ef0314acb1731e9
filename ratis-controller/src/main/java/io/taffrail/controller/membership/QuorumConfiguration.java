// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.quorum.RaftPeerName;
import java.util.List;

/**
 * Holds the newest Raft configuration in a controller's log, which lists the members of the quorum.
 *
 * @param index index of its entry; a later configuration has a higher index
 * @param members members before and after a change in progress; empty if none is known
 */
public record QuorumConfiguration(long index, List<RaftPeerName> members) {
    /** Configuration of a controller without a group. */
    public static final QuorumConfiguration NONE = new QuorumConfiguration(-1, List.of());

    public QuorumConfiguration {
        members = List.copyOf(members);
    }

    /**
     * Returns whether this configuration proves that the group has removed a member. {@code before}
     * is the newest configuration that this member knows, in which the removal was in progress.
     * Raft appends a later configuration only after the removal is committed (Raft, section 6). So
     * the answer of one other member is enough.
     */
    boolean provesRemoval(RaftPeerName name, QuorumConfiguration before) {
        return index > before.index && !members.isEmpty() && !members.contains(name);
    }
}
