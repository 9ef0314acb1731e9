// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.model.HostPort;

/**
 * Names a voting member of the controllers' quorum, with its Raft and API addresses. The addresses
 * change only while it is the only member, because Raft would not notice.
 */
public record QuorumVoter(RaftPeerName name, HostPort raftAddress, HostPort apiAddress) {}
