// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.inspect;

import io.taffrail.logstore.files.FileSystem.OpenMode;
import io.taffrail.logstore.files.LogFile;
import io.taffrail.logstore.inspect.LogStep.Damage;
import io.taffrail.logstore.inspect.LogStep.Entry;
import io.taffrail.logstore.inspect.LogStep.Misplaced;
import io.taffrail.logstore.inspect.LogStep.SegmentBegins;
import io.taffrail.logstore.segment.EntryScanner;
import io.taffrail.logstore.segment.EntryScanner.Depth;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Reader that walks through a log's files from front to back and verifies every byte of every
 * entry. Steps over damage to the next entry that can follow. Reads each file up to the size that
 * it had when it was listed. Not thread-safe.
 */
public final class LogWalk implements Closeable {
    private final LogFiles log;
    private final Deque<SegmentFile> ahead;
    private final long fromOffset;
    private SegmentFile segment;
    private LogFile file;
    private EntryScanner scanner;
    private boolean begun;
    private long expectedOffset;
    private int lastEpoch = -1;

    /**
     * Creates a walk that begins with the entry that holds {@code fromOffset}, or with the next one
     * after it.
     */
    public LogWalk(LogFiles log, long fromOffset) throws IOException {
        this.log = log;
        this.fromOffset = fromOffset;
        List<SegmentFile> segments = log.segments();
        int first = 0;
        while (first + 1 < segments.size() && segments.get(first + 1).baseOffset() <= fromOffset) {
            first++;
        }
        this.ahead = new ArrayDeque<>(segments.subList(first, segments.size()));
    }

    /** Returns the offset that would follow the entries seen so far. */
    public long endOffset() {
        return expectedOffset;
    }

    /** Returns the next step, or empty at the end of the log. */
    public Optional<LogStep> next() throws IOException {
        Optional<LogStep> step = step();
        while (step.isPresent()
                && step.get() instanceof Entry entry
                && entry.endOffset() <= fromOffset) {
            step = step();
        }
        return step;
    }

    private Optional<LogStep> step() throws IOException {
        while (scanner == null || scanner.atEnd()) {
            if (ahead.isEmpty()) {
                return Optional.empty();
            }
            SegmentFile next = ahead.peek();
            if (begun && next.baseOffset() != expectedOffset) {
                return Optional.of(misplaced(next));
            }
            ahead.poll();
            enter(next);
            return Optional.of(new SegmentBegins(segment));
        }
        EntryCheck check = scanner.next();
        if (check != EntryCheck.VALID || !continues()) {
            return Optional.of(stepOver(check));
        }
        expectedOffset = RecordBatchLayout.endOffset(scanner.buffer(), scanner.at());
        lastEpoch = RecordBatchLayout.leaderEpoch(scanner.buffer(), scanner.at());
        return Optional.of(new Entry(segment, scanner.buffer(), scanner.at(), scanner.position()));
    }

    private Misplaced misplaced(SegmentFile next) {
        long expected = expectedOffset;
        if (next.baseOffset() < expected) {
            ahead.poll();
        } else {
            expectedOffset = next.baseOffset();
        }
        return new Misplaced(next, expected);
    }

    private void enter(SegmentFile next) throws IOException {
        close();
        segment = next;
        file = log.files().open(next.path(), OpenMode.READ);
        expectedOffset = next.baseOffset();
        long from = begun ? 0 : positionOf(fromOffset);
        begun = true;
        scanner = scanner(Depth.WHOLE, from);
    }

    /**
     * Returns the position of the last entry that begins at or below {@code offset}, or of the last
     * one before damage. Reads only headers, which prove the first offset of an entry but not the
     * last.
     */
    private long positionOf(long offset) throws IOException {
        scanner = scanner(Depth.HEADERS, 0);
        long position = 0;
        while (!scanner.atEnd()
                && scanner.next() == EntryCheck.VALID
                && continues()
                && RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at()) <= offset) {
            position = scanner.position();
            expectedOffset = RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at());
            lastEpoch = RecordBatchLayout.leaderEpoch(scanner.buffer(), scanner.at());
        }
        return position;
    }

    private boolean continues() {
        return RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at()) >= expectedOffset
                && RecordBatchLayout.leaderEpoch(scanner.buffer(), scanner.at()) >= lastEpoch;
    }

    private Damage stepOver(EntryCheck check) throws IOException {
        long bad = scanner.position();
        long expected = expectedOffset;
        Optional<Long> next =
                check == EntryCheck.NEWER_FORMAT
                        ? endOfEntry()
                        : scanner.findValidEntry(expectedOffset, Math.max(lastEpoch, 0));
        OptionalLong nextOffset = OptionalLong.empty();
        if (next.isPresent() && check != EntryCheck.NEWER_FORMAT) {
            expectedOffset = RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at());
            nextOffset = OptionalLong.of(expectedOffset);
        } else if (next.isPresent()) {
            expectedOffset = offsetBehindNewerEntry(next.get());
            nextOffset = OptionalLong.of(expectedOffset);
        } else if (!ahead.isEmpty()) {
            expectedOffset = Math.max(expectedOffset, ahead.peek().baseOffset());
        }
        long end = next.orElse(segment.bytes());
        scanner = scanner(Depth.WHOLE, end);
        return new Damage(segment, bad, end, check, expected, nextOffset);
    }

    /**
     * Returns the end of an entry in a newer format. Every format has the length at the same
     * position.
     */
    private Optional<Long> endOfEntry() {
        long end =
                scanner.position() + RecordBatchLayout.entryBytes(scanner.buffer(), scanner.at());
        return end < segment.bytes() ? Optional.of(end) : Optional.empty();
    }

    /**
     * Returns where the log continues behind an entry in a newer format. Only a newer version knows
     * how many offsets that entry has, so it may hide all those below the next entry. If that one
     * cannot be read either, its own step covers them.
     */
    private long offsetBehindNewerEntry(long endPosition) throws IOException {
        long least = RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at()) + 1;
        EntryScanner behind = scanner(Depth.WHOLE, endPosition);
        return behind.next() == EntryCheck.VALID
                ? Math.max(least, RecordBatchLayout.baseOffset(behind.buffer(), behind.at()))
                : least;
    }

    private EntryScanner scanner(Depth depth, long from) {
        return new EntryScanner(file, log.partition(), depth, from, segment.bytes());
    }

    @Override
    public void close() throws IOException {
        if (file != null) {
            file.close();
            file = null;
        }
    }
}
