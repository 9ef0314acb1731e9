// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;

/**
 * Member of the group, with its addresses. They change only while it is the only member, because
 * Raft would not notice.
 */
public record QuorumVoter(RaftPeerName name, HostPort raftAddress, HostPort apiAddress) {}
