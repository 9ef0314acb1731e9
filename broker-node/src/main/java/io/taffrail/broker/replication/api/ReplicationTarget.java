// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.broker.ListenerRegistration;
import io.taffrail.broker.replication.decide.FollowerOpenRequest;
import io.taffrail.logstore.RestartPoint;
import io.taffrail.model.TopicPartition;
import java.nio.ByteBuffer;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

/**
 * Gives the replication stream access to one follower replica on this broker, for one leader epoch:
 * to append the leader's entries, truncate, and learn what to acknowledge. Each message of the
 * leader is passed with the number of its subscription, and messages of older subscriptions are
 * ignored (P12). Called by one thread at a time. Methods that say so may block on the disk.
 */
public interface ReplicationTarget {
    TopicPartition partition();

    /** Returns the id of the broker that leads. */
    int leaderId();

    int leaderEpoch();

    /**
     * Returns whether the epoch has ended here, or the replica is gone. Nothing is appended then.
     */
    boolean isOver();

    /**
     * Returns whether to use the stream for replicas that are in sync or about to be. The others
     * use the stream for catching up. May change at any time.
     */
    boolean isInSync();

    /**
     * Returns the next open request, under a new subscription number. Completes once the replica
     * can acknowledge all of its log, which takes an fsync under {@code flush=commit}. Fails if the
     * log cannot be written.
     */
    CompletableFuture<FollowerOpenRequest> open();

    /** Next step of the stream for this replica. */
    enum Next {
        /** Continue: runs are appended as they arrive. */
        FOLLOW,
        /** Open again, at once. */
        OPEN,
        /**
         * Unsubscribe, and open again after a while: the disk is full or failed, or the controller
         * has not confirmed yet that bytes may be deleted.
         */
        PAUSE
    }

    /** Called when the leader accepted the open request, because the logs agree. */
    Next accepted(long subscription);

    /** Called when the logs diverge. Truncates this log, and blocks. */
    Next diverged(long subscription, OptionalInt leaderEpoch, long endOffset);

    /**
     * Called when this log cannot be continued, usually because the leader's log begins above its
     * end. Deletes all entries, and blocks.
     */
    Next restart(long subscription, RestartPoint from);

    /**
     * Position of a run, which is a sequence of entries sent together.
     *
     * @param fromOffset where the run begins; must be the end of this log
     * @param nextOffset log end after the run
     * @param epochBefore epoch of the leader's entry before {@code fromOffset}
     */
    record Run(
            long subscription,
            int leaderEpoch,
            long fromOffset,
            long nextOffset,
            OptionalInt epochBefore) {}

    /**
     * Appends a run, byte for byte, and requests an fsync. Blocks for the write only; listeners are
     * called once the entries are durable. Does not keep {@code entries}.
     */
    Next append(Run run, ByteBuffer entries);

    /**
     * Returns the offset of the bad entry, if the last {@link #append} paused because of one (P19).
     */
    OptionalLong badEntryOffset();

    /**
     * Takes over the leader's marks. May block if the leader's log start is above this log's. Calls
     * no listener, so the caller must look at {@link #acknowledgedState} and {@link #isInSync}
     * afterwards.
     */
    void marks(long subscription, LeaderOffsets marks);

    /**
     * Called when a subscription has ended, so that readers leave (P27). May be called during an
     * append.
     */
    void unsubscribed(long subscription);

    /**
     * Returns the bytes that consumers got here since the last call. May be called during an
     * append.
     */
    long takeServedBytes();

    /**
     * Offsets that this replica acknowledges.
     *
     * @param offset exclusive end of the durable log
     * @param logStartOffset durable log start offset
     * @param compactedOffset exclusive end of what the replica has compacted
     * @param hasReaders whether consumers read here, who need each high watermark at once (P27)
     */
    record AcknowledgedState(
            long subscription,
            long offset,
            long logStartOffset,
            long compactedOffset,
            boolean hasReaders) {}

    /** Returns what this replica can acknowledge now. May be called during an append. */
    AcknowledgedState acknowledgedState();

    /**
     * Subscribes to changes of {@link #acknowledgedState} and {@link #isInSync}, and to the end of
     * the epoch. Several changes may cause a single call of {@code listener}, but the last change
     * always causes one. The listener must not block, and may be called on any thread.
     */
    ListenerRegistration subscribe(Runnable listener);
}
