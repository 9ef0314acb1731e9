// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import io.taffrail.logstore.transaction.OpenTransactionPart;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.ReportedTransactionPart;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Gives access to the transaction parts in a partition that this broker leads. A part is the
 * records that one transaction has in one partition. Callers list the open parts, confirm their
 * records, and append the markers that commit or abort them. Thread-safe; never blocks.
 */
public interface LeaderTransactionParts {

    /** Returns the transactions that have batches here and no marker, the oldest first. */
    List<OpenTransactionPart> open();

    Optional<OpenTransactionPart> find(TransactionId id);

    /**
     * Completes with the batches of a transaction once they are committed, if they hold exactly
     * {@code recordCount} records (T3). Otherwise fails with a {@code RefusedException}.
     */
    CompletableFuture<OpenTransactionPart> confirm(
            TransactionId id, int recordCount, Duration timeout);

    /**
     * Appends a marker, and completes once it is committed (T7). Otherwise fails with a {@code
     * RefusedException}.
     */
    CompletableFuture<Void> mark(TransactionId id, ConfirmedShare share, Duration timeout);

    /** Returns the open share of a staged writer, as this leader sees it (K4). */
    ReportedTransactionPart report(long writerId);

    /** Like {@link #mark}, for the share that a leader of this epoch has reported. */
    CompletableFuture<Void> end(
            long writerId, ReportedTransactionPart share, boolean commits, Duration timeout);
}
