// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.quorum.RaftPeerName;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Identifies a quorum of controllers by its cluster's id and the names of the members that formed
 * it.
 *
 * @param names names, sorted as text; empty if the reporting controller was not among the members
 *     that formed the group, or was removed from it
 */
public record FormedQuorum(UUID clusterId, List<RaftPeerName> names) {
    public FormedQuorum {
        names = sorted(names);
    }

    /** Returns the group that these peers form. It is the same for each of them. */
    static FormedQuorum of(Collection<RaftPeerName> peers) {
        List<RaftPeerName> names = sorted(peers);
        String text = names.stream().map(RaftPeerName::toString).collect(Collectors.joining("\n"));
        return new FormedQuorum(
                UUID.nameUUIDFromBytes(text.getBytes(StandardCharsets.UTF_8)), names);
    }

    private static List<RaftPeerName> sorted(Collection<RaftPeerName> names) {
        return names.stream().sorted(Comparator.comparing(RaftPeerName::toString)).toList();
    }

    @Override
    public String toString() {
        return "cluster " + clusterId + " of " + names;
    }
}
