// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.producer;

import java.util.AbstractList;
import java.util.List;
import java.util.Objects;
import java.util.RandomAccess;

/**
 * Immutable list of a producer's last batches. A few successive lists share one array, so that an
 * append seldom copies them:
 *
 * <pre>
 *   array    a b c d . .
 *   list 1   a b c
 *   list 2     b c d
 * </pre>
 */
final class RecentBatches extends AbstractList<SequencedBatch> implements RandomAccess {
    /** An array has one spare place for so many batches. It keeps as many dropped ones alive. */
    private static final int BATCHES_PER_SPARE = 8;

    private final SequencedBatch[] shared;
    private final int from;
    private final int end;

    private RecentBatches(SequencedBatch[] shared, int from, int end) {
        this.shared = shared;
        this.from = from;
        this.end = end;
    }

    /**
     * Returns the last {@code kept} batches of a list, followed by another. Needs the log's lock.
     */
    static List<SequencedBatch> following(
            List<SequencedBatch> before, int kept, SequencedBatch batch) {
        // The next place is taken if an overlay has continued the same list.
        if (before instanceof RecentBatches list
                && list.end < list.shared.length
                && list.shared[list.end] == null) {
            list.shared[list.end] = batch;
            return new RecentBatches(list.shared, list.end - kept, list.end + 1);
        }
        SequencedBatch[] fresh = new SequencedBatch[kept + 1 + (kept + 1) / BATCHES_PER_SPARE];
        for (int i = 0; i < kept; i++) {
            fresh[i] = before.get(before.size() - kept + i);
        }
        fresh[kept] = batch;
        return new RecentBatches(fresh, 0, kept + 1);
    }

    @Override
    public SequencedBatch get(int index) {
        return shared[from + Objects.checkIndex(index, size())];
    }

    @Override
    public int size() {
        return end - from;
    }
}
