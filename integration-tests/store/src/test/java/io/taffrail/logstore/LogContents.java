// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.LongFunction;

/** Reads whole logs and checks what holds for every log. */
final class LogContents {
    private LogContents() {}

    /** Returns all entries with an offset in [from, end), read in pieces of {@code maxBytes}. */
    static List<Entry> read(PartitionLog log, long from, long end, int maxBytes)
            throws IOException {
        List<Entry> entries = new ArrayList<>();
        long next = from;
        while (next < end) {
            List<Entry> bite = readOnce(log, next, end, maxBytes);
            if (bite.isEmpty()) {
                break;
            }
            entries.addAll(bite);
            next = bite.get(bite.size() - 1).endOffset();
        }
        return entries;
    }

    /** Returns all readable entries. Each byte is verified twice. */
    static List<Entry> readAll(PartitionLog log) throws IOException {
        return read(log, log.logStartOffset(), log.logEndOffset(), 700);
    }

    private static List<Entry> readOnce(PartitionLog log, long from, long end, int maxBytes)
            throws IOException {
        LogReadResult result = log.readVerified(from, end, maxBytes);
        if (!(result instanceof LogSlice slice)) {
            throw new AssertionError(
                    "reading at " + from + " below " + end + " gave " + result + " of " + of(log));
        }
        try (slice) {
            ByteBuffer copy = slice.copy();
            try (LogSlice plain = (LogSlice) log.read(from, end, maxBytes)) {
                assertThat(plain.copy()).isEqualTo(copy);
                assertThat(plain.nextOffset()).isEqualTo(slice.nextOffset());
            }
            List<Entry> entries = Entry.decodeRun(log.partition(), copy);
            long last = entries.isEmpty() ? from : entries.get(entries.size() - 1).endOffset();
            assertThat(slice.nextOffset()).isEqualTo(last);
            return entries;
        }
    }

    /**
     * Checks the log's invariants, and that the log start, high watermark, durable end and log end
     * are in order even if it is damaged.
     */
    static void checkMarks(PartitionLog log) {
        log.checkInvariants();
        assertThat(log.highWatermark())
                .as(() -> "high watermark of " + of(log))
                .isBetween(log.logStartOffset(), log.logEndOffset());
        assertThat(log.durableEndOffset())
                .as(() -> "durable end of " + of(log))
                .isBetween(0L, log.logEndOffset());
    }

    /** Checks that offsets rise and epochs never fall. */
    static void checkChain(List<Entry> entries, boolean mayHaveGaps) {
        for (int i = 1; i < entries.size(); i++) {
            Entry before = entries.get(i - 1);
            Entry entry = entries.get(i);
            if (mayHaveGaps) {
                assertThat(entry.baseOffset()).isGreaterThanOrEqualTo(before.endOffset());
            } else {
                assertThat(entry.baseOffset()).isEqualTo(before.endOffset());
            }
            assertThat(entry.leaderEpoch()).isGreaterThanOrEqualTo(before.leaderEpoch());
        }
    }

    /** Checks that the epoch cache agrees with every entry. */
    static void checkEpochs(PartitionLog log, List<Entry> entries) {
        checkEpochs(log::epochOf, log.logStartOffset(), entries);
    }

    static void checkEpochs(
            LongFunction<OptionalInt> epochOf, long logStartOffset, List<Entry> entries) {
        for (Entry entry : entries) {
            assertThat(epochOf.apply(Math.max(entry.baseOffset(), logStartOffset)))
                    .as("epoch of %s by the cache", entry)
                    .hasValue(entry.leaderEpoch());
            assertThat(epochOf.apply(entry.lastOffset()))
                    .as("epoch at the end of %s by the cache", entry)
                    .hasValue(entry.leaderEpoch());
        }
    }

    static String of(PartitionLog log) {
        return "log["
                + log.logStartOffset()
                + ", hw "
                + log.highWatermark()
                + ", durable "
                + log.durableEndOffset()
                + ", end "
                + log.logEndOffset()
                + ", "
                + log.segmentCount()
                + " segments, "
                + log.recoveryReport()
                + "]";
    }
}
