// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.TruncationReason;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the tombstone horizon of a follower's log in step with its leader's, in one leader epoch
 * (P22). Below this offset, compaction may have removed tombstones. A log that ends below its
 * horizon is an unfinished copy, which the leader lets continue. Thread-safe.
 */
final class FollowerTombstoneHorizon {
    private static final Logger LOG = LoggerFactory.getLogger(FollowerTombstoneHorizon.class);

    /** Transactions may overlap without end, and each truncation reads up to a segment. */
    private static final int MAX_TRUNCATIONS = 32;

    private final PartitionLog log;
    private final Executor blocking;
    private final AtomicBoolean adopting = new AtomicBoolean();
    private volatile long leaders;

    FollowerTombstoneHorizon(PartitionLog log, Executor blocking) {
        this.log = log;
        this.blocking = blocking;
    }

    /** Returns the leader's horizon, or 0 until it has sent one. */
    long leaders() {
        return leaders;
    }

    /**
     * Notes the leader's horizon, and lets the log adopt it in the background. So all replicas
     * reach the same one, and a log that has lost its own with its checkpoint gets it back.
     */
    void onLeaders(long offset) {
        leaders = offset;
        if (log.tombstoneHorizon() < offset
                && offset <= log.compactedEndOffset()
                && adopting.compareAndSet(false, true)) {
            blocking.execute(() -> adopt(offset));
        }
    }

    private void adopt(long offset) {
        try {
            log.adoptTombstoneHorizon(offset);
        } catch (IOException e) {
            LOG.debug(
                    "{}: could not store the tombstone horizon; trying again", log.partition(), e);
        } finally {
            adopting.set(false);
        }
    }

    /**
     * Returns whether an unfinished copy ends inside a transaction. Its source has the marker. But
     * another leader may have compacted further, and removed the entries and the marker.
     */
    boolean mayMissMarker() {
        return log.logEndOffset() < log.tombstoneHorizon() && log.hasOpenTransactions();
    }

    /**
     * Truncates an unfinished copy to an offset where no transaction is open. If there is none, or
     * {@code mayTruncate} is false, the copy gives up its horizon, so that it begins again if the
     * leader may lack a marker. Blocks.
     */
    void leaveOpenTransactions(boolean mayTruncate) throws IOException {
        for (int i = 0; mayTruncate && i < MAX_TRUNCATIONS && mayMissMarker(); i++) {
            long offset = log.openTransactions().get(0).firstOffset();
            if (offset < Math.max(log.logStartOffset(), log.compactedEndOffset())) {
                break;
            }
            log.truncateTo(offset, TruncationReason.OUT_OF_ISR_AND_ELR);
        }
        if (mayMissMarker()) {
            log.limitTombstoneHorizon();
        }
    }
}
