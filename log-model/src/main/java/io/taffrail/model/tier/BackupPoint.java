// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.tier;

import java.time.Instant;
import java.util.UUID;

/**
 * Name of a recovery point: the metadata and all committed logs of a cluster at one instant.
 *
 * @param number number of the attempt that took it (B1)
 * @param timeMs the instant, by the clock of the broker that took it
 */
public record BackupPoint(UUID clusterId, long number, long timeMs) {
    /** Returns the instant in whole seconds, as people see it and choose it. */
    public Instant time() {
        return Instant.ofEpochSecond(Math.floorDiv(timeMs, 1_000));
    }
}
