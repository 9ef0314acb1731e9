// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.transaction;

import io.grpc.Metadata;
import io.taffrail.api.v1.GroupPosition;
import io.taffrail.api.v1.TransactRequest;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.produce.TransactionStreams;
import io.taffrail.model.Clock;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Numbers and commits, in order, the transactions of one writer (the producer id of a transactional
 * producer), until that is closed. A small transaction is a single call that carries its records. A
 * large one sends its batches on streams, and its commit carries only their record counts. For one
 * thread.
 */
final class WriterSession {
    private static final int MAX_COMMITS_IN_PROGRESS = 4;
    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private final WriterCalls writer;
    private final ClusterConnection connection;
    private final ProducerSettings sending;
    private final SmallTransaction small = new SmallTransaction();
    private final Deque<CompletableFuture<Void>> inProgress = new ArrayDeque<>();
    private TransactionStreams streams; // null until a transaction is large
    private CompletableFuture<Void> lastCommit = DONE;
    private CompletableFuture<Void> lastSmallCommit = DONE;
    private boolean isLarge;
    private int number;

    WriterSession(WriterCalls writer, ClusterConnection connection, ProducerSettings sending) {
        this.writer = writer;
        this.connection = connection;
        this.sending = sending;
    }

    /** Returns whether the writer has got a record or a position. */
    boolean isUsed() {
        return number > 0 || isLarge || !small.isEmpty();
    }

    void send(ProducerRecord record) {
        if (lastCommit.isCompletedExceptionally()) {
            return; // this transaction fails too
        }
        if (isLarge) {
            streams.send(record);
        } else if (!small.add(record, Clock.SYSTEM.wallMs())) {
            // A partition refuses the records of an earlier transaction once it has a later one
            // (P23).
            awaitQuietly(lastSmallCommit);
            streams =
                    streams == null
                            ? new TransactionStreams(sending, connection, writer.id())
                            : streams;
            streams.begin(number);
            isLarge = true;
            small.take().forEach(streams::send);
        }
    }

    /**
     * Commits after the earlier transactions.
     *
     * @param outputs completes when the positions may be stored. If it fails, so does the commit.
     * @param onCommitted called before the future completes
     */
    CompletableFuture<Void> commit(
            List<GroupPosition> positions, CompletableFuture<Void> outputs, Runnable onCommitted) {
        TransactRequest.Builder request =
                TransactRequest.newBuilder().setNumber(number).addAllPositions(positions);
        Metadata trace = small.trace();
        small.moveTo(request);
        CompletableFuture<Void> stored = isLarge ? connection.track(streams.end(request)) : DONE;
        if (!isLarge && request.getRecordsCount() == 0 && positions.isEmpty()) {
            return lastCommit.copy();
        }
        lastCommit =
                lastCommit
                        .thenCompose(earlier -> stored)
                        .thenCompose(own -> outputs)
                        .exceptionallyCompose(thrown ->
                                CompletableFuture.failedFuture(WriterCalls.notCommitted(thrown)))
                        .thenCompose(ready -> writer.commit(request, trace))
                        .thenRun(onCommitted);
        lastSmallCommit = isLarge ? lastSmallCommit : lastCommit;
        isLarge = false;
        number++;
        inProgress.add(lastCommit);
        if (inProgress.size() > MAX_COMMITS_IN_PROGRESS) {
            awaitQuietly(inProgress.remove());
        }
        return lastCommit.copy();
    }

    /** Waits for the commits in progress, and discards the rest. The caller closes the writer. */
    void end() {
        awaitQuietly(lastCommit);
        if (streams != null) {
            streams.discard();
        }
    }

    static void awaitQuietly(CompletableFuture<?> step) {
        step.handle((result, thrown) -> null).join();
    }
}
