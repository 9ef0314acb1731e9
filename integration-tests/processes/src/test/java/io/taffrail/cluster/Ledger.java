// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Check of each posting as a reader gets it. Partitions become readable separately, so the sum may
 * differ from 0 for a moment. It may do so only by postings whose other half then comes from the
 * same transaction. For one thread.
 */
public final class Ledger {
    private final Set<String> postings = new HashSet<>();
    private final Map<Integer, Half> waiting = new HashMap<>(); // by transfer
    private final BitSet complete = new BitSet();
    private long sum;

    private record Half(long amount, String transaction) {}

    /**
     * Checks a posting, and adds it.
     *
     * @param transaction name of the worker's attempt that wrote it
     */
    public void add(String posting, String transaction) {
        String[] fields = posting.split(" ", -1);
        int transfer = Integer.parseInt(fields[0]);
        Half half = new Half(Long.parseLong(fields[2]), transaction);
        assertThat(posting).as("a posting of its transfer").isIn(MoneyWorker.postingsOf(transfer));
        assertThat(postings.add(posting)).as("'%s' comes once", posting).isTrue();
        Half first = waiting.remove(transfer);
        if (first == null) {
            waiting.put(transfer, half);
        } else {
            assertThat(transaction)
                    .as("transaction of the other half of '%s'", posting)
                    .isEqualTo(first.transaction);
            complete.set(transfer);
        }
        sum += half.amount;
        assertThat(sum)
                .as("the sum")
                .isEqualTo(waiting.values().stream().mapToLong(Half::amount).sum());
    }

    /** Returns whether the first {@code count} transfers have both their postings. */
    public boolean hasAll(int count) {
        return complete.nextClearBit(0) >= count;
    }

    /** Checks that it has exactly the postings of the first {@code count} transfers. */
    public void requireExactly(int count) {
        assertThat(hasAll(count)).as("all transfers are posted").isTrue();
        assertThat(postings).hasSize(2 * count);
        assertThat(sum).isZero();
    }
}
