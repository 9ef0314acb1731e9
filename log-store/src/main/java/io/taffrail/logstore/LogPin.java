// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

/**
 * Keeps a log as it was at one offset while it is copied (B5). Compaction then uses no record from
 * that offset on, and begins to remove no tombstone. Retention still deletes. A later pin of the
 * same log replaces this one. Thread-safe, and never blocks.
 */
public final class LogPin implements AutoCloseable {
    private final PartitionLog log;
    private final long endOffset;
    private final long generation;

    private LogPin(PartitionLog log, long endOffset) {
        this.log = log;
        this.endOffset = endOffset;
        this.generation = log.generation();
    }

    /**
     * Pins a log at its high watermark, which must not move before this returns. A restore may
     * abort the transactions that are open there, so their records must not replace others either.
     */
    public static LogPin place(PartitionLog log, long highWatermark) {
        LogPin pin = new LogPin(log, log.visibility(highWatermark).endOffset());
        log.pin().set(pin);
        return pin;
    }

    public static boolean isPlacedOn(PartitionLog log) {
        return log.pin().get() != null;
    }

    /** Returns the stable offset at which the pin was placed. */
    public long endOffset() {
        return endOffset;
    }

    /** Returns the offset from which compaction must leave a log alone. */
    static long limitOf(PartitionLog log) {
        LogPin pin = log.pin().get();
        return pin == null ? Long.MAX_VALUE : pin.endOffset;
    }

    /** Returns whether this pin is in place, and the log is open and was not truncated. */
    public boolean holds() {
        return equals(log.pin().get()) && generation == log.generation() && !log.isClosed();
    }

    @Override
    public void close() {
        if (log.pin().compareAndSet(this, null) && log.config().compact()) {
            log.reportChange(); // compaction may have work now
        }
    }
}
