// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.RecentEntries;
import io.taffrail.model.LogFailure;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.IntFunction;

/**
 * The leader's side of the replication to one follower: the stream reads entries through it, and
 * passes it the follower's acknowledgements. It begins when the leader accepts the follower's open
 * request. It ends with the leader epoch, with the follower's registration, or when the follower
 * opens again (P12), and later acknowledgements are ignored. Thread-safe.
 */
public interface ReplicaSubscription {
    /** Returns why the subscription is over, or empty while it lasts. */
    Optional<LogFailure> ended();

    /** Returns the exclusive end of the entries that can be sent. */
    long logEndOffset();

    /**
     * Reads entries up to the log end, committed or not. {@code fromOffset} is where the follower's
     * log ends. Returns an empty slice if there are no new entries yet. May block on a disk whose
     * pages are not in memory. The log itself reports damage that the read finds.
     */
    LogReadResult read(long fromOffset, int maxBytes) throws IOException;

    /**
     * Reads entries from memory, without blocking: see {@link
     * io.taffrail.logstore.PartitionLog#readRecent}.
     */
    default Optional<RecentEntries> readRecent(
            long fromOffset, int maxBytes, IntFunction<ByteBuffer> memory) {
        return Optional.empty();
    }

    /**
     * Returns the leader epoch of the entry before {@code fromOffset}, like Raft's prevLogTerm, or
     * empty at the log start.
     */
    OptionalInt epochBefore(long fromOffset);

    /** Returns the leader's present marks. */
    LeaderOffsets marks();

    /** Returns whether the ISR would still have its minimum size without this leader. */
    boolean outlastsLeader();

    /**
     * Handles an acknowledgement of the follower.
     *
     * @param offset exclusive end of its log; fsynced under {@code flush=commit}
     * @param logStartOffset log start offset that is durable at the follower
     * @param compactedOffset exclusive end of what the follower has compacted
     */
    void acknowledged(long offset, long logStartOffset, long compactedOffset);

    /**
     * Called when the follower received a damaged entry. The leader verifies its own copy (P19).
     */
    void badEntry(long offset);

    /** Counts bytes that the follower has sent to consumers, for the statistics of the topic. */
    void served(long bytes);
}
