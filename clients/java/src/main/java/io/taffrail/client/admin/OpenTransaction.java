// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.PartitionRef;
import java.time.Duration;

/**
 * Records of a transaction in one partition that are neither committed nor aborted yet.
 *
 * @param groupId group of the writer; empty if the coordinator does not answer or does not know it
 * @param writerId id of the writer. It is negative; tools show it as {@link Long#toHexString} does
 * @param number number of the transaction among those of its writer, from 0
 * @param firstOffset offset of the first record, at which readers wait
 * @param age time since the first record was appended
 */
public record OpenTransaction(
        String groupId,
        long writerId,
        int number,
        PartitionRef partition,
        long firstOffset,
        long recordCount,
        Duration age) {}
