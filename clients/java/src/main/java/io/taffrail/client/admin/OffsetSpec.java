// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

/** Offset to look up in a partition. */
public sealed interface OffsetSpec {
    /** Returns a request for the log start offset. */
    static OffsetSpec earliest() {
        return new Earliest();
    }

    /**
     * Returns a request for the high watermark, below which all records are committed. A reader
     * reaches it when the transactions below it have ended.
     */
    static OffsetSpec latest() {
        return new Latest();
    }

    /**
     * Returns a request for the end of what can be read now: the start of the oldest open
     * transaction, or else the high watermark. A search by time ends there.
     */
    static OffsetSpec stable() {
        return new Stable();
    }

    /**
     * Returns a request for the first record with this timestamp or a later one, in milliseconds
     * since 1970.
     */
    static OffsetSpec timestampMs(long timestampMs) {
        return new AtTimestamp(timestampMs);
    }

    /** Request that {@link #earliest} returns. */
    record Earliest() implements OffsetSpec {}

    /** Request that {@link #latest} returns. */
    record Latest() implements OffsetSpec {}

    /** Request that {@link #stable} returns. */
    record Stable() implements OffsetSpec {}

    /** Request that {@link #timestampMs} returns. */
    record AtTimestamp(long timestampMs) implements OffsetSpec {}
}
