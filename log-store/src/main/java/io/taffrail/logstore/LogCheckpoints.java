// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import java.io.IOException;
import java.util.Optional;

/**
 * Checkpoints of one log, which tell the next opening what was durable and committed (P17). A log
 * in use stores its progress. A log that has become quiet is put to rest, and then needs nothing
 * until {@link LogListener#changed}.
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

    private volatile boolean atRest = true; // no change since the files were released
    private volatile boolean comingToRest;
    private long lastEndOffset = -1; // log end at the last call of storeOrRest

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
        if (!comingToRest) { // otherwise the kernel would write the page long after the log rests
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
        guard.exclusivelyInUpkeep(() -> {
            long endOffset = segments.endOffset();
            if (claims.storedRecoveryPoint() != endOffset) {
                claims.raiseRecoveryPoint(groupCommit.durableEndOffset());
            } else if (!claims.isStoredUpTo(endOffset)) {
                claims.noteHighWatermark(endOffset);
                claims.forceNotes();
            }
            if (isForced()) {
                segments.rest();
                claims.close();
                atRest = true;
            }
        });
    }

    private boolean isForced() {
        return groupCommit.durableEndOffset() >= segments.endOffset();
    }
}
