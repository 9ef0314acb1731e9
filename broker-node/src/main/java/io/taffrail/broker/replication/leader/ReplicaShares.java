// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.leader;

import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.broker.replication.api.LeaderShares;
import io.taffrail.logstore.PartitionLog;
import io.taffrail.logstore.transaction.TransactionId;
import io.taffrail.logstore.transaction.UndecidedShare;
import io.taffrail.model.ConfirmedShare;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Shares of transactions under one leadership of a replica. */
final class ReplicaShares implements LeaderShares {
    private final PartitionLog log;
    private final PendingAppends appends;
    private final Runnable onWaiting;

    /**
     * @param onWaiting called after a request with a deadline was added
     */
    ReplicaShares(PartitionLog log, PendingAppends appends, Runnable onWaiting) {
        this.log = log;
        this.appends = appends;
        this.onWaiting = onWaiting;
    }

    @Override
    public List<UndecidedShare> open() {
        return log.openTransactions();
    }

    @Override
    public Optional<UndecidedShare> find(TransactionId id) {
        return log.openTransaction(id);
    }

    @Override
    public CompletableFuture<UndecidedShare> confirm(
            TransactionId id, int recordCount, Duration timeout) {
        Optional<UndecidedShare> open = find(id);
        if (open.isEmpty() || !open.get().hasExactly(recordCount)) {
            return refused(
                    LogFailure.of(
                            LogError.OUT_OF_ORDER_SEQUENCE,
                            "expected %d open records of the transaction in %s, found %d"
                                    .formatted(
                                            recordCount,
                                            log.partition(),
                                            open.map(UndecidedShare::records).orElse(0L))));
        }
        CompletableFuture<Optional<LogFailure>> committed =
                appends.whenCommitted(open.get().lastOffset() + 1, timeout);
        onWaiting.run();
        return orRefused(committed).thenApply(none -> open.get());
    }

    @Override
    public CompletableFuture<Void> mark(TransactionId id, ConfirmedShare share, Duration timeout) {
        CompletableFuture<AppendTicket> written = appends.submitMarker(id, share, timeout);
        onWaiting.run();
        return written.thenCompose(
                ticket ->
                        ticket instanceof AppendTicket.Accepted accepted
                                ? orRefused(accepted.acknowledged())
                                : refused(((AppendTicket.Refused) ticket).failure()));
    }

    private static CompletableFuture<Void> orRefused(
            CompletableFuture<Optional<LogFailure>> outcome) {
        return outcome.thenCompose(
                failure ->
                        failure.isPresent()
                                ? refused(failure.get())
                                : CompletableFuture.completedFuture(null));
    }

    private static <T> CompletableFuture<T> refused(LogFailure why) {
        return CompletableFuture.failedFuture(new RefusedException(why));
    }
}
