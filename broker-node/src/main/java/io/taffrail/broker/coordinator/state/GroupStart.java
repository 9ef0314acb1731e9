// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/**
 * Place where a group starts to read a partition, as a member asked for it (G7).
 *
 * @param value milliseconds since 1970 for AT_TIME, number of records for BEFORE_LATEST, otherwise
 *     0
 */
public record GroupStart(Kind kind, long value) {
    public static final GroupStart EARLIEST = new GroupStart(Kind.EARLIEST, 0);

    /** Kinds of places. */
    public enum Kind {
        /** First record of the log. */
        EARLIEST,
        /** First record with this time or a later one. */
        AT_TIME,
        /** This many records before the end of the log. */
        BEFORE_LATEST
    }

    /**
     * Returns a place that does not move while the log grows. The last records are replaced by the
     * ones that arrive from now on, because a group must not skip new records (G7).
     */
    public GroupStart fixedAt(long nowMs) {
        return kind == Kind.BEFORE_LATEST ? new GroupStart(Kind.AT_TIME, nowMs) : this;
    }
}
