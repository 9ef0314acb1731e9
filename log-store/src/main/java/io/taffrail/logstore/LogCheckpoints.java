// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import java.io.IOException;
import java.util.Optional;

/**
 * Checkpoints of one log, which tell the next opening what was durable and committed (P17). A log
 * in use stores its recovery point and high watermark. An idle log is put to rest: it is forced and
 * closes its files, and needs no further checkpoint until {@link LogListener#changed}.
 *
 * <p>For one thread at a time. Methods block, but not for a file descriptor, because perhaps only
 * the checkpoint of another log can release one.
 */
public final class LogCheckpoints {
    private final LogGuard guard;
    private final DescriptorWaitingFiles files;
    private final GroupCommit groupCommit;
    private final LogSegments segments;
    private final DurableLogState claims;
    private final Optional<LogTail> tail;

    /** Whether the log has not changed since its files were released. */
    private volatile boolean atRest = true;

    /** Whether {@link #rest} is forcing the log. */
    private volatile boolean comingToRest;

    /** Log end at the last call of {@link #storeOrRest}. A log that still ends there is idle. */
    private long lastEndOffset = -1;

    LogCheckpoints(
            LogGuard guard,
            DescriptorWaitingFiles files,
            GroupCommit groupCommit,
            LogSegments segments,
            DurableLogState claims,
            Optional<LogTail> tail) {
        this.guard = guard;
        this.files = files;
        this.groupCommit = groupCommit;
        this.segments = segments;
        this.claims = claims;
        this.tail = tail;
    }

    /** Returns whether the log holds no file for appends, and all its claims are durable. */
    public boolean isAtRest() {
        return atRest && claims.isStoredUpTo(segments.endOffset());
    }

    /** Called after each change of the log, on any thread. */
    void changed() {
        if (atRest) {
            atRest = false;
        }
    }

    /**
     * Called at the start of a round of fsync, on its thread. Notes the end of the round before.
     */
    void roundBegins() throws IOException {
        // The note is not forced. The kernel would write its page long after the log became idle.
        if (!comingToRest) {
            claims.noteFsyncedEnd(groupCommit.durableEndOffset());
        }
    }

    /** Implements {@link PartitionLog#checkpoint}. */
    void storeOrRest() throws IOException {
        if (segments.endOffset() == lastEndOffset) {
            rest();
        } else {
            store();
        }
        lastEndOffset = segments.endOffset();
    }

    /**
     * Stores durably how far the log is forced and committed, unless that is stored already.
     * Forcing {@code fsynced-end} would be cheaper, but records that are lost together with that
     * file would go unnoticed. Appends and their copies in the journal continue meanwhile.
     */
    public void store() throws IOException {
        guard.betweenRounds(() -> claims.raiseRecoveryPoint(groupCommit.durableEndOffset()));
    }

    /**
     * Forces the log, even with {@code flush=os}, moves the recovery point to its end, and releases
     * its files until it is used again.
     */
    public void rest() throws IOException {
        tail.ifPresent(LogTail::clear);
        if (!isForced()) {
            guard.requireOpen();
            comingToRest = true;
            try {
                groupCommit.force(files::isWaiting);
            } finally {
                comingToRest = false;
            }
        }
        guard.exclusivelyInUpkeep(this::storeAndReleaseFiles);
    }

    private void storeAndReleaseFiles() throws IOException {
        long endOffset = segments.endOffset();
        if (claims.storedRecoveryPoint() != endOffset) {
            claims.raiseRecoveryPoint(groupCommit.durableEndOffset());
        } else if (!claims.isStoredUpTo(endOffset)) {
            claims.noteHighWatermark(endOffset);
            claims.forceNotes();
        }
        if (isForced()) { // an append may have come since the round
            segments.rest();
            claims.close();
            atRest = true;
        }
    }

    private boolean isForced() {
        return groupCommit.durableEndOffset() >= segments.endOffset();
    }
}
