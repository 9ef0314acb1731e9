// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import java.time.Duration;
import java.util.OptionalLong;

/**
 * Progress of a replica.
 *
 * @param acknowledgedOffset offset below which the replica has acknowledged all records
 * @param lagRecords difference between the leader's log end offset and {@code acknowledgedOffset}
 * @param lagTime time since the replica was last at the leader's log end
 * @param sizeBytes size of its segments; empty if unknown
 */
public record ReplicaProgress(
        long acknowledgedOffset, long lagRecords, Duration lagTime, OptionalLong sizeBytes) {}
