// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.PartitionRef;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Progress of a consumer group in one partition.
 *
 * @param offset next record that the group will process
 * @param leaderEpoch leader epoch of the record before it, if it is known
 * @param metadata data of the application, stored with the position
 * @param memberId id of the owner, or empty if the partition has none
 * @param lagRecords number of offsets from the committed position to the end; empty if the
 *     partition's leader did not answer
 * @param lagTime age of the first uncommitted record, or zero if there is none; empty if the leader
 *     did not answer
 * @param commitTime time of the last commit that changed the position
 * @param hasOffset false if the group has no position yet, for example in a new partition. Then
 *     {@code offset} is 0, and the lag counts from the start of the log
 */
public record GroupProgress(
        PartitionRef partition,
        long offset,
        OptionalInt leaderEpoch,
        String metadata,
        String memberId,
        OptionalLong lagRecords,
        Optional<Duration> lagTime,
        Optional<Instant> commitTime,
        boolean hasOffset) {}
