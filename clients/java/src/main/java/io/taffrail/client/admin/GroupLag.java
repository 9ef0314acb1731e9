// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.time.Duration;

/**
 * Lag of a consumer group over its committed positions.
 *
 * @param lagRecords sum of {@link GroupProgress#lagRecords}
 * @param lagTime largest {@link GroupProgress#lagTime}
 * @param partitionCount partitions with a position
 * @param unknownPartitionCount partitions that the figures lack, because their leaders did not
 *     answer in time, or because the group has more than 5,000
 */
public record GroupLag(
        GroupSummary group,
        long lagRecords,
        Duration lagTime,
        int partitionCount,
        int unknownPartitionCount) {}
