// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import com.google.common.primitives.ImmutableLongArray;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Scheduled jobs with neighbouring offsets, which are stored as one record (Q18). Immutable.
 *
 * @param leaderEpoch epoch of all their records
 * @param packed ascending numbers, each with a due time in 43 bits, and then the distance from
 *     {@code baseOffset} in 20
 */
public record Range(long baseOffset, int leaderEpoch, ImmutableLongArray packed) {
    private static final int MAX_MARKS = 256;
    private static final int OFFSET_BITS = 20;

    /** First time that does not fit, in the year 2248. */
    static final long END_OF_TIME_MS = 1L << (Long.SIZE - 1 - OFFSET_BITS);

    /**
     * Estimate of its heap without the marks, with its entries in the indexes of a {@link
     * Schedule}.
     */
    private static final int BYTES = 224;

    int size() {
        return packed.length();
    }

    long heapBytes() {
        return BYTES + (long) Long.BYTES * size();
    }

    /** Returns the mark that is due after {@code index} others. */
    Mark get(int index) {
        return new Mark(
                packed.get(index) >>> OFFSET_BITS,
                baseOffset + (packed.get(index) & ((1 << OFFSET_BITS) - 1)));
    }

    Stream<Mark> marks() {
        return IntStream.range(0, size()).mapToObj(this::get);
    }

    int countDue(long wallMs) {
        int count = 0;
        while (count < size() && packed.get(count) >>> OFFSET_BITS <= wallMs) {
            count++;
        }
        return count;
    }

    boolean takes(long offset, int epoch) {
        return size() < MAX_MARKS && epoch == leaderEpoch && offset - baseOffset < 1 << OFFSET_BITS;
    }

    Range with(Mark mark) {
        long added = mark.dueMs() << OFFSET_BITS | (mark.offset() - baseOffset);
        int at = size();
        while (at > 0 && packed.get(at - 1) > added) {
            at--;
        }
        return new Range(
                baseOffset,
                leaderEpoch,
                ImmutableLongArray.builder(size() + 1)
                        .addAll(packed.subArray(0, at))
                        .add(added)
                        .addAll(packed.subArray(at, size()))
                        .build());
    }

    Range withoutFirst() {
        return new Range(baseOffset, leaderEpoch, packed.subArray(1, size()).trimmed());
    }

    Range without(Predicate<Mark> which) {
        ImmutableLongArray.Builder left = ImmutableLongArray.builder(size());
        for (int i = 0; i < size(); i++) {
            if (!which.test(get(i))) {
                left.add(packed.get(i));
            }
        }
        return new Range(baseOffset, leaderEpoch, left.build().trimmed());
    }
}
