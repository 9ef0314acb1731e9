// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.cluster;

import io.taffrail.api.v1.FetchResponse;
import io.taffrail.api.v1.Isolation;
import io.taffrail.api.v1.Opened;
import io.taffrail.api.v1.Position;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Holds the position of one Kafka connection in one partition, with the records that were read
 * ahead for it. For the connection's thread.
 */
public final class GatewayFetchSlot {
    /**
     * Converted records of one response, with the offsets of the first and the last one.
     *
     * @param isPartial whether the response has further batches, which must be read again
     */
    public record Chunk(ByteBuffer bytes, long firstOffset, long lastOffset, boolean isPartial) {}

    /**
     * Offsets without records between the client's position and the end of the log.
     *
     * @param isNew false if the client has got it before, and has not moved
     */
    public record Gap(Position end, boolean endsWithMarker, boolean isNew) {}

    final Deque<Chunk> chunks = new ArrayDeque<>(2);
    GatewayFetchStream.WantedPartition wish;
    int number; // at the broker

    /** Offset after the last record that the client has taken. */
    long offset;

    /** Position after the last response. */
    Position received;

    boolean endsWithMarker;
    private long sentGapEnd = -1;

    /** Credit that the broker has not used. A batch can make it negative. */
    long creditBytes;

    /** Memory that is taken for the records of that credit. */
    long reservedBytes;

    /** Size of the last response, if there was no memory for it. */
    long refusedBytes;

    long lastTurnNanos = System.nanoTime();
    long bufferedBytes;
    private long visibleEnd = -1;
    private long stableOffset = -1;
    private long highWatermark = -1;
    long logStartOffset = -1;
    boolean wanted;
    boolean recentlyWanted;
    boolean isOpen; // the broker has answered under this number
    boolean isConfirmed; // its leader has proved that it still leads (P30)
    Opened opened; // null until the broker has answered
    LogFailure failure; // null unless it has ended

    GatewayFetchSlot(GatewayFetchStream.WantedPartition wish) {
        this.wish = wish;
        forgetLog();
    }

    /** Returns to the client's position, as a new slot. It must have no chunks. */
    void forgetLog() {
        offset = wish.offset();
        received = Position.newBuilder().setOffset(offset).build();
        opened = null;
        failure = null;
        isConfirmed = false;
        visibleEnd = -1;
        stableOffset = -1;
        highWatermark = -1;
        logStartOffset = -1;
    }

    /**
     * Returns whether the next record here is the one that the client wants. Clients differ in how
     * much of a gap they skip.
     *
     * <p>A slot that has failed between two requests is tried again, unless it found no leader.
     * That search can outlast each request, so the client would never receive the error.
     */
    boolean serves(GatewayFetchStream.WantedPartition next) {
        return (failure == null || failure.error() == LogError.LEADER_UNKNOWN)
                && next.offset() >= offset
                && next.offset()
                        <= (chunks.isEmpty() ? received.getOffset() : chunks.element().firstOffset)
                && next.isolation() == wish.isolation()
                && next.acceptsZstd() == wish.acceptsZstd()
                && next.leaderEpoch() <= leaderEpoch().orElse(next.leaderEpoch());
    }

    public long bufferedBytes() {
        return bufferedBytes;
    }

    /** Returns whether no more records arrive until the client takes some. */
    public boolean isFull() {
        return failure != null || (isBehind() && creditBytes <= 0);
    }

    boolean isBehind() {
        return received.getOffset() < visibleEnd;
    }

    /** Returns why the slot has ended, once the client has taken all records before that. */
    public Optional<LogFailure> failure() {
        return chunks.isEmpty() ? Optional.ofNullable(failure) : Optional.empty();
    }

    /** Returns whether it has records, has failed, or is at the end of the log. */
    public boolean isSettled() {
        return !chunks.isEmpty() || failure != null || (isConfirmed && !isBehind());
    }

    /** Returns whether it has reached an end that may be a deposed leader's. */
    boolean needsConfirmation() {
        return !isConfirmed && failure == null && opened != null && !isBehind();
    }

    public Optional<Gap> gap() {
        return chunks.isEmpty() && !isBehind() && wish.offset() < received.getOffset()
                ? Optional.of(new Gap(received, endsWithMarker, sentGapEnd != received.getOffset()))
                : Optional.empty();
    }

    public void onGapSent() {
        sentGapEnd = received.getOffset();
    }

    public OptionalInt leaderEpoch() {
        return opened == null ? OptionalInt.empty() : OptionalInt.of(opened.getLeaderEpoch());
    }

    /** Takes the ends from a response, if the leader knows them. */
    void noteEnds(FetchResponse response) {
        noteEnds(response.getLogStartOffset(), response.getHighWatermark());
        if (response.hasEnds()) {
            stableOffset = Math.max(stableOffset, response.getEnds().getStableOffset());
            highWatermark = Math.max(highWatermark, response.getEnds().getHighWatermark());
        }
    }

    /** Raises the ends, which never fall in one leader epoch. */
    void noteEnds(long start, long end) {
        logStartOffset = Math.max(logStartOffset, start);
        visibleEnd = Math.max(visibleEnd, end);
        highWatermark = Math.max(highWatermark, end);
        if (wish.isolation() == Isolation.ISOLATION_READ_COMMITTED) {
            stableOffset = visibleEnd;
        }
    }

    /** Returns the end for {@code read_committed}, or -1 if that is not known yet. */
    public long stableOffset() {
        return hidesEnds() ? -1 : stableOffset;
    }

    /** Returns the end for {@code read_uncommitted}, or -1 if that is not known yet. */
    public long highWatermark() {
        return hidesEnds() ? -1 : highWatermark;
    }

    /** Clients take an end at their own offset for the proof that they have read all records. */
    private boolean hidesEnds() {
        return !isConfirmed && wish.offset() >= visibleEnd;
    }

    /** Returns the first offset of the log, or -1 if that is not known yet. */
    public long logStartOffset() {
        return logStartOffset;
    }
}
