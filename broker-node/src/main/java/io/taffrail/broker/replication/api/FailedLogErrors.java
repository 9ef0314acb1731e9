// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.files.DamagedFileException;
import io.taffrail.logstore.files.DiskFullException;
import io.taffrail.logstore.files.ResourceExhaustedException;
import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.io.IOException;

/** Converts an I/O failure of a log to the error that its clients get. */
public final class FailedLogErrors {
    private FailedLogErrors() {}

    /**
     * Returns the error for a log that could not be read: its bytes are damaged, or the read
     * failed.
     */
    public static LogError ofReading(IOException cause) {
        boolean damaged =
                cause instanceof DamagedEntryException || cause instanceof DamagedFileException;
        return damaged ? LogError.CORRUPT_LOG : LogError.READ_FAILED;
    }

    /** Returns the error for a log that could not be written. */
    public static LogFailure of(PartitionLog log, IOException cause) {
        if (!log.damage().isEmpty()) {
            return LogFailure.of(
                            LogError.CORRUPT_LOG,
                            log.partition()
                                    + " accepts no appends: its log on this broker is damaged."
                                    + " If this lasts, 'taffrail cluster health' names the remedy")
                    .with("offset", log.damage().get(0).fromOffset());
        }
        if (cause instanceof ResourceExhaustedException) {
            return LogFailure.of(
                    cause instanceof DiskFullException ? LogError.DISK_FULL : LogError.OVERLOADED,
                    "this broker has no disk space or no file descriptors left for the log of "
                            + log.partition()
                            + ": "
                            + cause.getMessage());
        }
        return LogFailure.of(
                LogError.LEADER_UNKNOWN,
                log.partition()
                        + " accepts no appends: its log on this broker failed: "
                        + cause.getMessage());
    }
}
