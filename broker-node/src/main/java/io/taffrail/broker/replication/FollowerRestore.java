// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.replication.api.RoleFence;
import io.taffrail.logstore.FollowerAppendResult;
import io.taffrail.logstore.PartitionLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.OptionalInt;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends to a follower's log the entries that a repair has set aside, for offsets at which the
 * leader is damaged too (P19). An instance serves one leader epoch. Thread-safe, but only one
 * thread at a time may call {@link #run}.
 */
final class FollowerRestore {
    private static final Logger LOG = LoggerFactory.getLogger(FollowerRestore.class);

    private final PartitionLog log;
    private final RoleFence fence;
    private final Object lock;

    /** Offset from which kept entries are not the leader's. */
    private volatile long divergedOffset = Long.MAX_VALUE;

    /** Log end that no kept entry continues. */
    private volatile long unrestorableOffset = -1;

    /** Creates a restore whose appends pass the follower's fence and hold its lock. */
    FollowerRestore(PartitionLog log, RoleFence fence, Object lock) {
        this.log = log;
        this.fence = fence;
        this.lock = lock;
    }

    /** Returns whether kept entries may continue the log. */
    boolean isPossible() {
        long end = log.logEndOffset();
        return !log.kept().isEmpty() && end < divergedOffset && end != unrestorableOffset;
    }

    void onDiverged(long offset) {
        divergedOffset = offset;
    }

    void onRestarted() {
        unrestorableOffset = -1;
    }

    /** Appends the kept entries that continue the log. Blocks. */
    void run() {
        long from = log.logEndOffset();
        try {
            if (log.kept().restore(this::appendKept)) {
                unrestorableOffset = log.logEndOffset();
            }
        } catch (IOException e) {
            LOG.warn(
                    "{}: could not restore the entries that its repair has kept",
                    log.partition(),
                    e);
        }
        if (log.logEndOffset() > from) {
            LOG.warn(
                    "{}: the leader's log is damaged too, so offsets {} to {} were restored from this replica's former log",
                    log.partition(),
                    from,
                    log.logEndOffset() - 1);
        }
    }

    private boolean appendKept(ByteBuffer entries, long fromOffset) throws IOException {
        if (!fence.enter()) {
            return false;
        }
        try {
            synchronized (lock) {
                return log.appendAsFollower(entries, fromOffset, OptionalInt.empty())
                        instanceof FollowerAppendResult.Appended;
            }
        } finally {
            fence.exit();
        }
    }
}
