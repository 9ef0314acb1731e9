// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.records;

import com.google.common.math.LongMath;
import io.taffrail.client.PartitionRef;
import java.util.Collection;
import java.util.Locale;
import java.util.Map;

/**
 * Adds up and words the upper bounds of how many records a change would destroy. An amount may be
 * unknown, because a leader has not answered. Pure.
 */
final class LossAmounts {
    /** Bound of an amount or of a log that a leader has not told. Sums and minima keep it right. */
    static final long UNKNOWN = Long.MAX_VALUE;

    private LossAmounts() {}

    static long sum(long first, long second) {
        return LongMath.saturatedAdd(first, second);
    }

    static long size(Collection<PartitionOffsetRange> ranges) {
        return ranges.stream()
                .mapToLong(range -> range.to() == UNKNOWN ? UNKNOWN : range.size())
                .reduce(0, LossAmounts::sum);
    }

    /** Returns how many offsets of a partition, from {@code from} to before {@code to}, go. */
    static long among(
            Map<PartitionRef, PartitionOffsetRange> deleted,
            PartitionRef partition,
            long from,
            long to) {
        PartitionOffsetRange range = deleted.get(partition);
        if (range == null) {
            return 0;
        }
        long end = Math.min(to, range.to());
        return end == UNKNOWN ? UNKNOWN : Math.max(0, end - Math.max(from, range.from()));
    }

    /** Returns a text such as "up to 1,200 records". */
    static String upTo(long amount, String noun) {
        return amount == UNKNOWN
                ? "an unknown number of " + noun + "s"
                : "up to " + exactly(amount, noun);
    }

    static String exactly(long amount, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", amount, noun, amount == 1 ? "" : "s");
    }
}
