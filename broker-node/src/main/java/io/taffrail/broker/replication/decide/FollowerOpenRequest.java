// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.decide;

import io.taffrail.model.cluster.DirectoryId;
import java.util.OptionalInt;

/**
 * Holds the request with which a follower opens replication from its leader. With it the follower
 * asks for a subscription, or continues to look for the offset where the two logs diverge (P12).
 *
 * @param brokerEpoch the follower's registration
 * @param subscription number that rises with every open request of that registration
 * @param directoryId directory that holds the replica
 * @param leaderEpoch epoch in which it follows
 * @param logEndOffset exclusive end of its log, which the request acknowledges: under {@code
 *     flush=commit} all of it is fsynced
 * @param lastEpoch epoch of the last entry in its log; empty if the log is empty
 * @param tombstoneHorizon offset below which tombstones may be missing in its log (P22)
 * @param placedIndex assignment under which it follows
 */
public record FollowerOpenRequest(
        int brokerId,
        long brokerEpoch,
        long subscription,
        DirectoryId directoryId,
        int leaderEpoch,
        long logEndOffset,
        OptionalInt lastEpoch,
        long tombstoneHorizon,
        long placedIndex) {}
