// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.inspect;

import io.taffrail.logstore.inspect.LogStep.Entry;
import io.taffrail.logstore.transaction.AbortedRanges;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.logstore.transaction.TransactionStates;
import io.taffrail.logstore.transaction.UndecidedShare;
import io.taffrail.model.batch.Markers;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Outcomes of the transactions in a log, as its entries show them. Not thread-safe. */
public final class LogTransactions {
    private final TransactionStates states = new TransactionStates();

    /** Outcome of a batch. */
    public enum Outcome {
        COMMITTED,
        ABORTED,
        OPEN
    }

    LogTransactions() {}

    /**
     * Reads the log from {@code offset} to its end. Steps over damage, so a transaction whose
     * marker is damaged counts as open.
     */
    public static LogTransactions from(LogFiles log, long offset) throws IOException {
        LogTransactions transactions = new LogTransactions();
        try (LogWalk walk = new LogWalk(log, offset)) {
            for (Optional<LogStep> step = walk.next(); step.isPresent(); step = walk.next()) {
                if (step.get() instanceof Entry entry) {
                    transactions.add(entry);
                }
            }
        }
        return transactions;
    }

    void add(Entry entry) {
        if (Markers.isOfTransaction(entry.buffer(), entry.at())) {
            states.stored(entry.buffer(), entry.at());
        }
    }

    /** Returns the outcome of a transactional batch among the entries that were read. */
    public Outcome outcomeOf(Entry batch) {
        if (aborted().contains(batch.buffer(), batch.at())) {
            return Outcome.ABORTED;
        }
        boolean open =
                states.find(TransactionId.of(batch.buffer(), batch.at()))
                        .filter(share -> share.firstOffset() <= batch.baseOffset())
                        .isPresent();
        return open ? Outcome.OPEN : Outcome.COMMITTED;
    }

    List<UndecidedShare> open() {
        return states.open();
    }

    AbortedRanges aborted() {
        return states.visibility(Long.MAX_VALUE).aborted();
    }
}
