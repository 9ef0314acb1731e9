// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.stream;

import io.taffrail.broker.transport.connection.ClientMemory;
import java.util.concurrent.Executor;

/**
 * Queues for the work that requests cause on the log of one leader or follower. Each kind has its
 * own, so that reads pass a write that hangs, and new entries pass slow reads of old ones.
 * Thread-safe.
 */
public final class LogQueues {
    private final Executor tailReaders;
    private final Executor writes;

    // Both take fewer turns than a connection has, so that its other partitions are still read.
    private final DiskQueue tailReads = new DiskQueue(2);
    private final DiskQueue reads = new DiskQueue(3);

    /**
     * Creates empty queues.
     *
     * @param appenders threads for work that normally touches only the page cache
     */
    public LogQueues(Executor appenders) {
        this.tailReaders = BatchingExecutor.forReads(appenders);
        this.writes = new DiskQueue(1).on(appenders);
    }

    /** Returns the executor for tasks that take the lock of the log. They run one at a time. */
    public Executor writes() {
        return writes;
    }

    /** Returns the executor for a connection's reads of entries that were just appended. */
    Executor tailReads(ClientMemory.HeldMemory connection, int limitBytes) {
        return tailReads.on(connection.inTailTurns(tailReaders, limitBytes));
    }

    /** Returns the executor for all other reads. */
    public Executor reads(Executor readers) {
        return reads.on(readers);
    }
}
