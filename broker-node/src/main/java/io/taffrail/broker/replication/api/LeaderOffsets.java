// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import java.util.OptionalLong;

/**
 * Holds the offsets that a follower takes over from its leader, such as the high watermark and the
 * log start. The replication code calls them marks.
 *
 * @param highWatermark empty while a new leader does not know it (KIP-207)
 * @param logStartOffset first readable offset, which only the leader moves (P16)
 * @param tombstoneHorizon offset below which tombstones may be gone (P22)
 * @param stableOffset at most the leader's stable offset at this high watermark; 0 if unknown
 */
public record LeaderOffsets(
        OptionalLong highWatermark,
        long logStartOffset,
        long tombstoneHorizon,
        long stableOffset) {}
