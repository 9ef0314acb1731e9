// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import io.taffrail.broker.Subscription;
import io.taffrail.broker.partition.LeaderState;
import io.taffrail.broker.stream.LogQueues;
import io.taffrail.logstore.LogConfig;
import io.taffrail.logstore.LogReadResult;
import io.taffrail.logstore.RecentEntries;
import io.taffrail.logstore.TimedOffset;
import io.taffrail.logstore.recovery.DamagedRange;
import io.taffrail.logstore.transaction.Visibility;
import io.taffrail.model.Acks;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.batch.ProducedBatch;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;

/**
 * Partition that this broker leads, in one leader epoch, as the services see it. Ends with that
 * epoch, even if the same broker leads the next one (P15). Thread-safe.
 */
public interface PartitionLeader {
    TopicPartition partition();

    int leaderEpoch();

    /** Returns the present settings of the topic. */
    LogConfig config();

    /** Returns the present number of partitions of the topic. */
    int partitionCount();

    /** Returns the first offset that can be read. */
    long logStartOffset();

    /**
     * Returns the high watermark, or empty until it has reached the epoch's first offset (KIP-207,
     * P13).
     */
    OptionalLong highWatermark();

    /**
     * Returns what readers of committed records may see, or empty while the high watermark is not
     * known. It ends at the stable offset (T10).
     */
    Optional<Visibility> visibility();

    /** Returns the offset that the next record will get. */
    long logEndOffset();

    /** Returns the leader epoch of the entry that holds {@code offset}. */
    OptionalInt epochOf(long offset);

    /**
     * Returns the largest epoch here at or below {@code epoch}, and the offset where it ended
     * (KIP-279).
     */
    Optional<OffsetAndEpoch> endOfEpoch(int epoch);

    /**
     * Returns whether this log may lack committed entries of {@code epoch} that other replicas hold
     * (I6). Until that is settled, no reader gets LOG_TRUNCATED.
     */
    default boolean mayLackEntriesOf(int epoch) {
        return false;
    }

    /**
     * Returns why this leadership is over, or empty while it lasts. The reason is, for example,
     * NOT_LEADER with the new leader if it is known, SHUTTING_DOWN, or UNKNOWN_TOPIC after a
     * deletion.
     */
    Optional<LogFailure> ended();

    /** Returns the queues in which all work waits that may block on the log. */
    LogQueues queues();

    /** Returns the shares that transactions have in this partition. */
    LeaderShares shares();

    /** Returns the counters of this leadership. Readers add what they send to clients. */
    ClientTraffic traffic();

    /**
     * Checks batches on the caller's thread, and appends them on another one. Never blocks.
     * Completes after the write, without waiting for an fsync or for followers, and before the next
     * write begins. Completes earlier with a refusal if the time is up or the leadership ends; a
     * write that has begun may then still succeed. The order of calls is the order in the log.
     * Checking a batch takes CPU time in proportion to its size, so large or compressed batches
     * belong on a worker thread.
     *
     * @param expectedBaseOffset offset that the first record has to get (compare-and-append);
     *     duplicates are recognised before this is checked
     * @param timeout time after which an append without acknowledgement fails with
     *     NOT_COMMITTED_IN_TIME
     * @param wanted returns false, on any thread, once the batches must no longer be written
     */
    CompletableFuture<AppendTicket> submit(
            List<ProducedBatch> batches,
            OptionalLong expectedBaseOffset,
            Acks acks,
            Duration timeout,
            BooleanSupplier wanted);

    /**
     * Reads committed entries, from the entry that holds {@code fromOffset}: see {@link
     * io.taffrail.logstore.PartitionLog#read}. Returns an empty slice between the high watermark
     * and the log end. May block on a disk whose pages are not in memory.
     */
    default LogReadResult read(long fromOffset, int maxBytes) throws IOException {
        return read(fromOffset, Long.MAX_VALUE, maxBytes);
    }

    /** Reads as {@link #read(long, int)} does, but only entries below {@code endOffset}. */
    LogReadResult read(long fromOffset, long endOffset, int maxBytes) throws IOException;

    /**
     * Reads as {@link #read(long, long, int)} does, but verifies every byte. Stops before damage,
     * and reports it, which starts the repair (P19).
     */
    LogReadResult readVerified(long fromOffset, long endOffset, int maxBytes) throws IOException;

    /**
     * Returns whether this log has reported damage, and another replica will lead instead (P19).
     */
    default boolean yieldsToSoundReplica() {
        return false;
    }

    /** Returns the offsets that this log once held and cannot serve. They may lie above its end. */
    default List<DamagedRange> damage() {
        return List.of();
    }

    /**
     * Reads committed entries from memory, without blocking: see {@link
     * io.taffrail.logstore.PartitionLog#readRecent}.
     */
    default Optional<RecentEntries> readRecent(long fromOffset, long endOffset, int maxBytes) {
        return Optional.empty();
    }

    /**
     * Returns the first visible record with at least the timestamp {@code timestampMs}. Reads the
     * disk.
     */
    Optional<TimedOffset> offsetOfTime(long timestampMs, Visibility visible) throws IOException;

    /** Returns the first visible record with the highest timestamp. Reads the disk. */
    Optional<TimedOffset> offsetOfHighestTime(Visibility visible) throws IOException;

    /**
     * Moves the log start to {@code beforeOffset}, or to the stable offset if it is empty.
     * Completes with the log start once every replica that may be elected has it durably (P16).
     */
    CompletableFuture<DeleteOutcome> deleteRecords(OptionalLong beforeOffset);

    /** Returns the progress of the followers that have subscribed in this epoch. */
    List<LeaderState.Standing> followers();

    /** Returns the approximate size in bytes of the log from {@code fromOffset} on. */
    long logBytes(long fromOffset);

    /**
     * Subscribes to changes of the high watermark, the log start, the settings and the partition
     * count, and to the end of the leadership. One call of {@code listener} may cover several
     * changes, but a call always follows the last one. The listener must not block, and may be
     * called on any thread.
     */
    Subscription subscribe(Runnable listener);

    /** Result of {@link #deleteRecords}. */
    sealed interface DeleteOutcome {
        record Deleted(long logStartOffset) implements DeleteOutcome {}

        record Refused(LogFailure failure) implements DeleteOutcome {}

        /** Returns the refusal to delete records at or above the stable offset (T13). */
        static DeleteOutcome inTransaction(long before, long logStartOffset, long stableOffset) {
            return new Refused(
                    LogFailure.of(
                                    LogError.OFFSET_OUT_OF_RANGE,
                                    "cannot delete before offset %d: an open transaction begins at %d"
                                            .formatted(before, stableOffset))
                            .with("log_start_offset", logStartOffset)
                            .with("high_watermark", stableOffset));
        }
    }
}
