// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.recovery.DamagedRange;
import java.io.IOException;
import java.time.Duration;

/**
 * Receives events of a log. Methods run on the thread that noticed the event, and must not block.
 * Only {@link #used} and {@link #changed} may be called under a lock of the log.
 */
public interface LogListener {
    /** Ignores all events. */
    LogListener NONE = new LogListener() {};

    /**
     * Called when a write or an fsync has begun, or a slice was opened. Until then, {@link
     * PartitionLog#reportSlowIo} and {@link PartitionLog#revokeIdleSlices} have nothing to do.
     */
    default void used(PartitionLog log) {}

    /**
     * Called after the entries, offsets or settings have changed. Until then, the log needs only
     * the maintenance that is due by time.
     */
    default void changed(PartitionLog log) {}

    /**
     * Called when this replica may acknowledge all records below {@code durableEndOffset}, by the
     * log's flush policy.
     */
    default void durableEndAdvanced(PartitionLog log, long durableEndOffset) {}

    /**
     * Called after each round of fsync that succeeded.
     *
     * @param duration time that the disk took
     */
    default void forced(PartitionLog log, Duration duration) {}

    /**
     * Called when a write or an fsync has failed. The log rejects all changes from then on. Records
     * that were reported as durable are durable; the state of all others is unknown (P18).
     */
    default void ioFailed(PartitionLog log, IOException cause) {}

    /**
     * Called when a write or an fsync has been running for {@code duration} (P10). Called again
     * while it keeps running.
     */
    default void ioSlow(PartitionLog log, Duration duration) {}

    /**
     * Called when a read, the scrub or a change has found damage below the log end. The log no
     * longer serves the damaged offsets (P19).
     */
    default void damageFound(PartitionLog log, DamagedRange damage) {}
}
