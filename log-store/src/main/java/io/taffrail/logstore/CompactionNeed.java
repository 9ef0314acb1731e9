// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.segment.Segment;
import java.util.List;
import java.util.Optional;

/**
 * Knowledge of when a log needs its next pass of compaction. Each pass reads and writes all closed
 * segments. After one that changed nothing, the next has work only if its input differs, or if a
 * tombstone may be removed by then. Thread-safe.
 */
public final class CompactionNeed {
    /** State of the log on which the result of a pass depends. */
    record Input(
            List<Segment> segments,
            LogConfig config,
            long generation,
            long logStartOffset,
            long compactedEndOffset) {}

    /**
     * Pass that ran to its end.
     *
     * @param input state before it, so it matches the log only if the pass changed nothing
     * @param youngUntilMs time until which all segments, tombstones and markers that it kept for
     *     their age stay
     * @param heldOffset lowest offset of those that it kept for other replicas
     */
    record Pass(Input input, long youngUntilMs, long heldOffset) {}

    private final PartitionLog log;
    private volatile Optional<Pass> last = Optional.empty();

    CompactionNeed(PartitionLog log) {
        this.log = log;
    }

    Input input() {
        return new Input(
                log.compactable().segments(),
                log.config(),
                log.generation(),
                log.logStartOffset(),
                log.compactedEndOffset());
    }

    void completed(Pass pass) {
        last = Optional.of(pass);
    }

    /** Returns whether {@link LogCompactor#run(long, long)} may change the log. */
    public boolean isDue(long nowMs, long tombstoneEndOffset) {
        return nowMs > idleUntilMs(tombstoneEndOffset);
    }

    /**
     * Returns the time until which no pass is due, unless the log changes. It is in the past while
     * a tombstone waits for other replicas. {@link Long#MAX_VALUE} means for ever.
     */
    public long idleUntilMs() {
        return idleUntilMs(Long.MAX_VALUE);
    }

    private long idleUntilMs(long tombstoneEndOffset) {
        Input now = input();
        if (now.segments().isEmpty()) {
            return Long.MAX_VALUE;
        }
        return last.filter(
                        pass -> pass.input().equals(now) && pass.heldOffset() >= tombstoneEndOffset)
                .map(Pass::youngUntilMs)
                .orElse(Long.MIN_VALUE);
    }
}
