// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.placement;

import io.taffrail.model.cluster.BrokerEntry;
import java.util.Optional;

/**
 * Tracks the free disk space of one broker while a rebalancing is planned. Replicas that leave make
 * no room for those that arrive, because all moves run at the same time. For one thread.
 */
final class BrokerDiskBudget {
    private static final long UNLIMITED = Long.MAX_VALUE / 2; // can grow without an overflow

    private final boolean full;
    private long leftBytes;
    private long toFreeBytes;
    private boolean refused;

    BrokerDiskBudget(BrokerEntry broker, Optional<MeasuredSizes.Disk> disk) {
        this.full = broker.readOnly();
        this.leftBytes = disk.map(MeasuredSizes.Disk::roomBytes).orElse(UNLIMITED);
        this.toFreeBytes = disk.map(known -> -known.spareBytes()).orElse(0L);
    }

    /** Returns whether a new replica fits, and remembers if it was too large. */
    boolean admits(long bytes) {
        boolean tooLarge = bytes > Math.max(0, leftBytes);
        refused |= tooLarge && !full;
        return !full && !tooLarge;
    }

    /** Returns whether a replica that was planned to leave may stay after all. */
    boolean mayKeep(long bytes) {
        return !full || bytes <= -toFreeBytes;
    }

    /** Counts bytes that the broker will copy. Negative bytes take that back. */
    void arrive(long bytes) {
        leftBytes -= bytes;
    }

    /** Counts bytes that the broker will delete. Negative bytes take that back. */
    void leave(long bytes) {
        toFreeBytes -= bytes;
    }

    /** Returns how much a read-only broker still has to give away. */
    long lackingBytes() {
        return full ? Math.max(0, toFreeBytes) : 0;
    }

    boolean hasRefused() {
        return refused;
    }
}
