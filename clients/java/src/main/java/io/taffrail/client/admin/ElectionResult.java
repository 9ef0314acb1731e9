// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailException;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Result of the election in one partition.
 *
 * @param leaderId broker that leads now; empty if there is no leader
 * @param leaderEpoch leader epoch after the election
 * @param changed whether the leader is another one than before
 * @param error reason why no leader could be elected
 */
public record ElectionResult(
        PartitionRef partition,
        OptionalInt leaderId,
        int leaderEpoch,
        boolean changed,
        Optional<TaffrailException> error) {}
