// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.compaction;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Knowledge of when the tombstones and markers of a compacted log may be removed (P22). Immutable.
 *
 * <p>A reader needs a tombstone if it has seen a value of its key, and it can see one until the
 * last replica has compacted past the tombstone. So the age counts from then, and not from the
 * append. With the marks (100, Monday) and (250, Thursday) and a retention of one day, the
 * tombstones below offset 100 may go on Tuesday, those below 250 on Friday, and the later ones have
 * no age yet.
 *
 * @param firstOffset offset below which no tombstone or marker waits for its removal
 * @param marks in the order of their offsets
 */
public record TombstoneAges(long firstOffset, List<Mark> marks) {
    /**
     * Ages that are safe for any log: it may have tombstones anywhere, and none has begun to age.
     */
    public static final TombstoneAges UNKNOWN = new TombstoneAges(0, List.of());

    private static final int MAX_MARKS = 8;
    private static final int MARKS_PER_RETENTION = 4;

    /** Time by which every replica had compacted everything below an offset. */
    public record Mark(long endOffset, long timeMs) {
        private long expiryMs(Duration retention) {
            long sumMs = timeMs + retention.toMillis();
            return sumMs < timeMs ? Long.MAX_VALUE : sumMs;
        }
    }

    public TombstoneAges {
        marks = marks.stream().filter(mark -> mark.endOffset > firstOffset).toList();
    }

    /** Returns whether a tombstone below {@code endOffset} may have no age yet. */
    public boolean lacksMarkBelow(long endOffset) {
        return endOffset > (marks.isEmpty() ? firstOffset : marks.get(marks.size() - 1).endOffset);
    }

    /**
     * Returns the ages once every replica has compacted below {@code endOffset}. The marks of each
     * quarter of the retention become one, so that steady deletes expire together. Dropping a mark
     * only delays its tombstones to the next one.
     */
    public TombstoneAges markedTo(long endOffset, long nowMs, Duration retention) {
        List<Mark> next = new ArrayList<>();
        for (Mark mark : marks) { // a time in the future is from a clock that was corrected
            next.add(new Mark(mark.endOffset, Math.min(mark.timeMs, nowMs)));
        }
        // A replica has fallen back, so its readers may see the values of these tombstones again.
        next.removeIf(mark -> mark.endOffset > endOffset && mark.expiryMs(retention) <= nowMs);
        if (new TombstoneAges(firstOffset, next).lacksMarkBelow(endOffset)) {
            long periodMs = Math.max(1, retention.toMillis() / MARKS_PER_RETENTION);
            next.removeIf(mark -> mark.timeMs / periodMs == nowMs / periodMs);
            next.add(new Mark(endOffset, nowMs));
        }
        return new TombstoneAges(
                firstOffset, next.subList(Math.max(0, next.size() - MAX_MARKS), next.size()));
    }

    /** Returns the ages after a pass that left no waiting tombstone below {@code offset}. */
    public TombstoneAges startingAt(long offset) {
        return new TombstoneAges(offset, marks);
    }

    /** Returns ages in which all tombstones begin to age again. */
    public TombstoneAges restarted() {
        return new TombstoneAges(firstOffset, List.of());
    }

    /** Returns the offset below which all tombstones are old enough, or 0. */
    public long expiredEndOffset(long nowMs, Duration retention) {
        return marks.stream()
                .filter(mark -> mark.expiryMs(retention) <= nowMs)
                .mapToLong(Mark::endOffset)
                .max()
                .orElse(0);
    }

    /** Returns the time at which the first tombstones are old enough, or {@link Long#MAX_VALUE}. */
    public long nextExpiryMs(Duration retention) {
        return marks.isEmpty() ? Long.MAX_VALUE : marks.get(0).expiryMs(retention);
    }

    /** Returns the first offset, then offset and time of each mark, separated by spaces. */
    public String format() {
        return firstOffset
                + marks.stream()
                        .map(mark -> " " + mark.endOffset + " " + mark.timeMs)
                        .collect(Collectors.joining());
    }

    /**
     * Reads the text of {@link #format}.
     *
     * @throws IllegalArgumentException if it has another form
     */
    public static TombstoneAges parse(String text) {
        long[] numbers = Stream.of(text.split(" ", -1)).mapToLong(Long::parseLong).toArray();
        if (numbers.length % 2 == 0) {
            throw new IllegalArgumentException("the last offset has no time: " + text);
        }
        List<Mark> marks = new ArrayList<>();
        for (int i = 1; i < numbers.length; i += 2) {
            marks.add(new Mark(numbers[i], numbers[i + 1]));
        }
        return new TombstoneAges(numbers[0], marks);
    }
}
