// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.util.OptionalLong;

/**
 * Offsets of a partition's log on its leader.
 *
 * @param logStartOffset offset of the first record that is left
 * @param highWatermark offset below which all records are committed; empty while a new leader does
 *     not know it yet
 * @param logEndOffset offset that the next record will get
 */
public record PartitionOffsets(
        long logStartOffset, OptionalLong highWatermark, long logEndOffset) {}
