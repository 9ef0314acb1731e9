// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.Isolation;
import io.taffrail.api.v1.Opened;
import io.taffrail.model.LogFailure;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Position of one connection in one partition, with the records that have arrived for it. For the
 * connection's thread.
 */
public final class ReadSlot {
    /** Converted records of one response, and the offset after them. */
    record Chunk(ByteBuffer bytes, long nextOffset, long costBytes) {}

    final Partition partition;
    final int number;
    final Isolation isolation;
    final Deque<Chunk> chunks = new ArrayDeque<>(2);

    /** Offset that the client is expected to ask for next. */
    long offset;

    /** Offset after the last chunk. */
    long receivedOffset;

    /** Credit that was granted, and whose records the client has not taken. */
    long grantedBytes;

    long bufferedBytes;
    long bufferedCostBytes;
    private long visibleEnd = -1;
    private long stableOffset = -1;
    private long highWatermark = -1;
    long logStartOffset = -1;
    boolean wanted;
    boolean recentlyWanted;
    Opened opened; // null until the broker has answered
    LogFailure failure; // null while the slot is open

    ReadSlot(Partition partition, int number, long offset, Isolation isolation) {
        this.isolation = isolation;
        this.partition = partition;
        this.number = number;
        this.offset = offset;
        this.receivedOffset = offset;
    }

    public long bufferedBytes() {
        return bufferedBytes;
    }

    /** Returns whether no more records arrive until the client takes some. */
    public boolean isFull() {
        return !chunks.isEmpty() && (failure != null || bufferedCostBytes >= grantedBytes);
    }

    /** Returns why the slot has ended, once the client has taken all records before that. */
    public Optional<LogFailure> failure() {
        return chunks.isEmpty() ? Optional.ofNullable(failure) : Optional.empty();
    }

    /**
     * Returns whether an answer for this partition would be current: it has records, has failed, or
     * is at the end of the log.
     */
    public boolean isSettled() {
        return !chunks.isEmpty() || failure != null || (opened != null && offset >= visibleEnd);
    }

    public OptionalInt leaderEpoch() {
        return opened == null ? OptionalInt.empty() : OptionalInt.of(opened.getLeaderEpoch());
    }

    /**
     * Takes the ends from a response. A leader of an earlier version names only the visible one.
     */
    void noteEnds(FetchResponse response) {
        visibleEnd = response.getHighWatermark();
        stableOffset = response.hasEnds() ? response.getEnds().getStableOffset() : visibleEnd;
        highWatermark = response.hasEnds() ? response.getEnds().getHighWatermark() : visibleEnd;
    }

    /** Returns the end for {@code read_committed}, or -1 if that is not known yet. */
    public long stableOffset() {
        return stableOffset;
    }

    /** Returns the end for {@code read_uncommitted}, or -1 if that is not known yet. */
    public long highWatermark() {
        return highWatermark;
    }

    /** Returns the first offset of the log, or -1 if that is not known yet. */
    public long logStartOffset() {
        return logStartOffset;
    }
}
