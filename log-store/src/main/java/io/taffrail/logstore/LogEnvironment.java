// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.producer.ProducerLimit;
import io.taffrail.model.Clock;
import java.util.concurrent.Executor;

/**
 * Objects that all logs of one data directory share.
 *
 * @param flusher runs rounds of fsync; each one blocks a thread for as long as the disk takes
 * @param reserve space that appends leave free on the disk
 * @param producers limit of the idempotent producers that the logs remember
 */
public record LogEnvironment(
        FileSystem files,
        Clock clock,
        Executor flusher,
        DiskReserve reserve,
        LogListener listener,
        ProducerLimit producers) {
    /** Creates an environment whose limit of producers follows the heap. */
    public LogEnvironment(
            FileSystem files,
            Clock clock,
            Executor flusher,
            DiskReserve reserve,
            LogListener listener) {
        this(files, clock, flusher, reserve, listener, new ProducerLimit(ProducerLimit.auto()));
    }
}
