// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.log;

import io.taffrail.logstore.inspect.LogFiles;
import io.taffrail.logstore.inspect.LogStep.Entry;
import io.taffrail.logstore.inspect.LogTransactions;
import io.taffrail.logstore.inspect.LogTransactions.Outcome;
import io.taffrail.model.batch.RecordBatchLayout;
import io.taffrail.model.batch.RecordCursor;
import io.taffrail.model.batch.TransactionMarkers;
import java.io.IOException;
import java.util.Optional;

/**
 * Leaves out the batches of aborted and open transactions while a command reads a log's files, and
 * counts their records for a notice. An instance serves one pass over the log. Not thread-safe.
 */
final class CommittedBatches {
    private final LogFiles log;

    /** Null until the first transactional batch, so that other logs are read only once. */
    private LogTransactions transactions;

    private long abortedRecords;
    private long openRecords;

    CommittedBatches(LogFiles log) {
        this.log = log;
    }

    /** Returns whether the records of an entry may be shown. Counts them otherwise. */
    boolean admit(Entry entry, long firstOffset) throws IOException {
        int records = RecordBatchLayout.recordCount(entry.buffer(), entry.at());
        if (records == 0 || !TransactionMarkers.isOfTransaction(entry.buffer(), entry.at())) {
            return true;
        }
        if (transactions == null) {
            transactions = LogTransactions.from(log, entry.baseOffset());
        }
        Outcome outcome = transactions.outcomeOf(entry);
        if (outcome == Outcome.ABORTED) {
            abortedRecords += countFrom(entry, firstOffset, records);
        } else if (outcome == Outcome.OPEN) {
            openRecords += countFrom(entry, firstOffset, records);
        }
        return outcome == Outcome.COMMITTED;
    }

    private static int countFrom(Entry entry, long firstOffset, int all) throws IOException {
        if (entry.baseOffset() >= firstOffset) {
            return all;
        }
        int count = 0;
        for (RecordCursor records = EntryRecords.of(entry); records.next(); ) {
            count += entry.baseOffset() + records.offsetDelta() >= firstOffset ? 1 : 0;
        }
        return count;
    }

    /** Returns whether records were left out because no marker was found for them. */
    boolean leftOutOpen() {
        return openRecords > 0;
    }

    /** Returns a message about the records that were left out, if there are any. */
    Optional<String> notice() {
        return abortedRecords + openRecords == 0
                ? Optional.empty()
                : Optional.of(
                        "left out records of transactions: %d aborted, %d still open. 'taffrail log dump --records' shows them"
                                .formatted(abortedRecords, openRecords));
    }
}
