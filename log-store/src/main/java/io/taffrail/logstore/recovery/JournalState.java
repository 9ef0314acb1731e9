// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import java.util.Optional;
import java.util.function.LongPredicate;

/**
 * Tells the crash recovery of one log whether the node's journal, through which logs share an
 * fsync, has been replayed into the segments (P25).
 *
 * @param ofNode whether the log belongs to a node. A controller must then learn of a truncated
 *     tail, so that leaves a {@link LossSuspicion}
 * @param notReplayed reason why the journal has not been replayed; empty if it has
 * @param keepKey reserves the key in the log's checkpoint for further use, or returns false
 */
public record JournalState(boolean ofNode, Optional<String> notReplayed, LongPredicate keepKey) {
    /** State for a log that is opened without its node. */
    public static final JournalState NONE =
            new JournalState(
                    false,
                    Optional.of(
                            "only its node can replay it. Start that node, and stop it with SIGTERM"),
                    key -> false);
}
