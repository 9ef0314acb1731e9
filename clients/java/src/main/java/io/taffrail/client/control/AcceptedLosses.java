// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.control;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Lists the partitions whose loss of records an operator has accepted, with the offsets that may be
 * lost. It is the answer of AdminService.AcceptLoss.
 *
 * @param remainingCount number of partitions that need another call
 */
public record AcceptedLosses(List<AdminReply<Result>> results, int remainingCount) {
    /**
     * Loss of one partition.
     *
     * @param cause words for people, such as "damaged log"
     */
    public record Result(
            PartitionRef partition,
            String cause,
            OptionalInt leaderId,
            List<Range> ranges,
            Optional<TaffrailException> error) {}

    /**
     * Offsets that may be lost.
     *
     * @param keptPath path of the removed bytes on the leader's machine, or an empty text
     */
    public record Range(long fromOffset, OptionalLong endOffset, String keptPath) {}
}
