// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.inspect;

import io.taffrail.logstore.inspect.LogStep.Entry;
import io.taffrail.logstore.transaction.AbortScan;
import io.taffrail.logstore.transaction.OffsetSpan;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.logstore.transaction.TransactionStates;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;

/** Outcomes of the transactions in a log, as its entries show them. Not thread-safe. */
public final class LogTransactions {
    /** Aborted ranges that are in memory at a time. */
    private static final int MAX_RANGES = 16_384;

    private final LogFiles log;
    private AbortScan scan;

    /** Outcome of a batch. */
    public enum Outcome {
        COMMITTED,
        ABORTED,
        OPEN
    }

    private LogTransactions(LogFiles log, AbortScan scan) {
        this.log = log;
        this.scan = scan;
    }

    /**
     * Reads the log from {@code offset} on. Steps over damage, so a transaction whose marker is
     * damaged counts as open.
     */
    public static LogTransactions from(LogFiles log, long offset) throws IOException {
        return new LogTransactions(log, scan(log, offset));
    }

    private static AbortScan scan(LogFiles log, long offset) throws IOException {
        AbortScan scan = new AbortScan(new OffsetSpan(offset, Long.MAX_VALUE), offset, MAX_RANGES);
        try (LogWalk walk = new LogWalk(log, offset)) {
            for (Optional<LogStep> step = walk.next();
                    step.isPresent() && !scan.isComplete();
                    step = walk.next()) {
                if (step.get() instanceof Entry entry) {
                    scan.add(entry.buffer(), entry.at());
                }
            }
        }
        return scan;
    }

    /**
     * Returns the outcome of a transactional batch. Ask in the order of the log, because a log with
     * many aborts is read in parts.
     *
     * @throws UncheckedIOException if the next part cannot be read
     */
    public Outcome outcomeOf(Entry batch) {
        if (!scan.span().within(0, scan.nextOffset()).contains(batch.endOffset() - 1)) {
            try {
                scan = scan(log, batch.baseOffset());
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
        TransactionStates states = scan.transactions();
        if (states.aborted().contains(batch.buffer(), batch.at())) {
            return Outcome.ABORTED;
        }
        boolean open =
                states.find(TransactionId.of(batch.buffer(), batch.at()))
                        .filter(share -> share.firstOffset() <= batch.baseOffset())
                        .isPresent();
        return open ? Outcome.OPEN : Outcome.COMMITTED;
    }
}
