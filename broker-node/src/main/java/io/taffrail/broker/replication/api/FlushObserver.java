// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import java.time.Duration;

/** Listener for each fsync of a log, for metrics. Called on any thread, and must not block. */
@FunctionalInterface
public interface FlushObserver {
    /** Ignores all events. */
    FlushObserver NONE = duration -> {};

    /** Called after an fsync that succeeded. */
    void flushed(Duration duration);
}
