// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.journal;

/**
 * State and use of a journal. In every state but {@link State#IN_USE}, each log has its own fsyncs.
 *
 * @param usedBytes size of the blocks that a replay would read
 * @param capacityBytes size of the ring; 0 if the journal has not begun
 */
public record JournalStatus(State state, long usedBytes, long capacityBytes) {
    /** State of a journal. */
    public enum State {
        /** Not started, or closed. */
        OFF,
        IN_USE,
        /** Without room in its ring or on the disk. Ends by itself when there is room. */
        FULL,
        /** A write or an fsync of the journal has failed. Ends with a restart. */
        FAILED,
        /** Left as it is for the replay at the next start, because of an I/O error (P18). */
        KEPT
    }
}
