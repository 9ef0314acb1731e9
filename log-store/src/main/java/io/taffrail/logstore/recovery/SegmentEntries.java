// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import static io.taffrail.model.Invariants.check;

import io.taffrail.logstore.segment.DamagedEntryException;
import io.taffrail.logstore.segment.EntryScanner;
import io.taffrail.logstore.segment.EntryScanner.Depth;
import io.taffrail.logstore.segment.Segment;
import io.taffrail.model.batch.EntryCheck;
import io.taffrail.model.batch.RecordBatchLayout;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Iteration over the intact entries of a segment. Steps over damage, and passes it on. */
final class SegmentEntries {
    interface Visitor {
        void visit(ByteBuffer buffer, int at);
    }

    /** Receiver of the damage that hides entries. */
    interface DamageHandler {
        /** Called with the damage, and the offset at which the log continues behind it. */
        void met(DamagedEntryException damage, long endOffset) throws IOException;
    }

    private SegmentEntries() {}

    /**
     * Visits the entries that end above {@code from} and at or below {@code endOffset}.
     *
     * @param depth {@link Depth#HEADERS} only if the caller has just verified the segment, because
     *     visitors trust fields that only the checksum of the body covers
     */
    static void visit(
            Segment segment,
            Depth depth,
            long from,
            long endOffset,
            Visitor visitor,
            DamageHandler onDamage)
            throws IOException {
        // The caller holds the log's lock, so the segment is still there.
        check(segment.acquire(), "%s has left the log", segment.path());
        try {
            long logBytes = segment.summary().logBytes();
            long expected = segment.baseOffset();
            EntryScanner scanner = segment.scan(depth, 0, logBytes);
            while (!scanner.atEnd() && expected < endOffset) {
                EntryCheck check = scanner.next();
                if (check == EntryCheck.VALID) {
                    expected = RecordBatchLayout.endOffset(scanner.buffer(), scanner.at());
                    if (expected > from && expected <= endOffset) {
                        visitor.visit(scanner.buffer(), scanner.at());
                    }
                    continue;
                }
                DamagedEntryException damage =
                        new DamagedEntryException(
                                segment.path(), scanner.position(), expected, check);
                Optional<Long> next = scanner.findValidEntry(expected, 0);
                expected =
                        next.isPresent()
                                ? RecordBatchLayout.baseOffset(scanner.buffer(), scanner.at())
                                : segment.endOffset();
                if (expected > from) {
                    onDamage.met(damage, expected);
                }
                scanner = segment.scan(depth, next.orElse(logBytes), logBytes);
            }
        } finally {
            segment.release();
        }
    }

    /** Returns a handler that adds damage to a list, unless it overlaps a range in the list. */
    static DamageHandler addingTo(List<DamagedRange> known) {
        return (damage, endOffset) -> {
            long from = damage.expectedOffset();
            if (known.stream()
                    .noneMatch(
                            range -> range.fromOffset() < endOffset && from < range.endOffset())) {
                known.add(
                        new DamagedRange(
                                DamagedRange.Kind.CORRUPT, from, endOffset, damage.getMessage()));
            }
        };
    }
}
