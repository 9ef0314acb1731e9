// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.group;

import io.taffrail.model.LogPosition;
import java.util.Optional;

/**
 * Tracks one partition that a member of a consumer group owns, or released a moment ago: how far
 * its records are delivered, processed and committed. Used only by {@link MemberState}.
 */
final class OwnedPartitionState {
    /** Stages of a partition between two owners. */
    enum Stage {
        /** The member processes the partition. */
        OWNED,
        /** The member finishes the delivered records, and then releases the partition. */
        REVOKED,
        /** The member has sent the release, which the coordinator may not have received. */
        RELEASED
    }

    private final GrantedPosition start;
    private Stage stage = Stage.OWNED;
    private LogPosition next;
    private LogPosition delivered; // the furthest one; next is lower after a seek
    private Optional<GrantedPosition> processed;
    private Optional<GrantedPosition> committed;
    private Optional<LogPosition> gapEnd =
            Optional.empty(); // of offsets without records after next
    private boolean wasReleased;
    private long releasedMs;

    private OwnedPartitionState(GrantedPosition start, boolean isCommitted) {
        this.start = start;
        this.next = start.position();
        this.delivered = next;
        this.processed = isCommitted ? Optional.of(start) : Optional.empty();
        this.committed = this.processed;
    }

    /** Returns a partition that the coordinator assigned at its committed position. */
    static OwnedPartitionState assigned(GrantedPosition committed) {
        return new OwnedPartitionState(committed, true);
    }

    /**
     * Returns a partition of which another connection delivered the records before {@code next}. It
     * is not known how many of them are processed.
     */
    static OwnedPartitionState resumed(GrantedPosition next) {
        return new OwnedPartitionState(next, false);
    }

    long grant() {
        return start.grant();
    }

    Stage stage() {
        return stage;
    }

    void revoke() {
        stage = Stage.REVOKED;
    }

    void release(long nowMs) {
        stage = Stage.RELEASED;
        wasReleased = true;
        releasedMs = nowMs;
    }

    /** Returns whether a release was sent, even if a new stream has yet to repeat it. */
    boolean wasReleased() {
        return wasReleased;
    }

    long releasedMs() {
        return releasedMs;
    }

    GrantedPosition next() {
        return start.at(next);
    }

    void delivered(LogPosition to) {
        next = to;
        gapEnd = Optional.empty();
        if (to.isAfter(delivered)) {
            delivered = to;
        }
    }

    /** Returns the position up to which all records are processed, or empty if it is unknown. */
    Optional<GrantedPosition> processed() {
        return processed;
    }

    /** Moves the processed position. It moves back only by {@link #seek}. */
    void processed(GrantedPosition to) {
        boolean isNewer = processed.isEmpty() || !processed.get().position().isAfter(to.position());
        if (isNewer && !to.position().isAfter(delivered)) {
            processed = Optional.of(to);
            passGap();
        }
    }

    /** Notes that there is no record between the delivered ones and {@code to}. */
    void gapUntil(LogPosition to) {
        gapEnd = Optional.of(to);
        passGap();
    }

    /**
     * Counts the gap as processed once all records before it are. Keeps the application's metadata.
     */
    private void passGap() {
        if (gapEnd.isPresent() && stage == Stage.OWNED && isFinished()) {
            LogPosition to = gapEnd.get();
            delivered(to);
            processed =
                    processed.map(done ->
                            new GrantedPosition(
                                    done.partition(), done.grant(), to, done.metadata()));
        }
    }

    void processedAll() {
        if (!isFinished()) {
            processed = Optional.of(next());
        }
    }

    void seek(LogPosition to) {
        delivered(to);
        processed = Optional.of(start.at(to));
    }

    /** Ends the processing at a position. Records that were delivered after it do not count. */
    void finishAt(GrantedPosition last) {
        next = last.position();
        processed = Optional.of(last);
        stage = Stage.REVOKED;
    }

    /** Returns whether all delivered records are processed. */
    boolean isFinished() {
        return processed.isPresent() && !next.isAfter(processed.get().position());
    }

    /** Returns whether a commit of the processed position would change what the group stores. */
    boolean isUncommitted() {
        return processed.isPresent()
                && (committed.isEmpty() || changes(committed.get(), processed.get()));
    }

    void committed(GrantedPosition position) {
        if (committed.isEmpty() || changes(committed.get(), position)) {
            committed = Optional.of(position);
        }
    }

    private static boolean changes(GrantedPosition from, GrantedPosition to) {
        return to.position().isAfter(from.position())
                || (to.position().equals(from.position())
                        && !to.metadata().equals(from.metadata()));
    }
}
