// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.RecordMetadata;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.HandlerCall;
import io.taffrail.client.connection.Outputs;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Future of a record's position. It notes whether the application has seen its failure, or has
 * added a stage that will get it. A question that comes before the failure does not count.
 */
final class Delivery extends CompletableFuture<RecordMetadata> {
    private final long timestampMs;
    private final int bufferedBytes;
    private final ProducerTurn turn;
    private final OptionalLong deferredNanos;
    private final long sentAt = Outputs.now();
    private final HandlerCall sender = HandlerCall.current();
    private int ownStages;
    private boolean seen;

    /**
     * Creates a future for a record.
     *
     * @param timestampMs timestamp of the record
     * @param bufferedBytes memory that the record uses in the buffer until it is acknowledged
     * @param turn thread that completes this future, and therefore must not wait for it
     */
    Delivery(long timestampMs, int bufferedBytes, ProducerTurn turn) {
        this(timestampMs, bufferedBytes, turn, OptionalLong.empty());
    }

    Delivery(long timestampMs, int bufferedBytes, ProducerTurn turn, OptionalLong deferredNanos) {
        this.deferredNanos = deferredNanos;
        this.turn = turn;
        this.timestampMs = timestampMs;
        this.bufferedBytes = bufferedBytes;
    }

    @Override
    public RecordMetadata join() {
        requireMayWait();
        try {
            return super.join();
        } catch (CompletionException e) {
            noteSeen();
            throw e;
        }
    }

    @Override
    public RecordMetadata get() throws InterruptedException, ExecutionException {
        requireMayWait();
        try {
            return super.get();
        } catch (ExecutionException e) {
            noteSeen();
            throw e;
        }
    }

    @Override
    public RecordMetadata get(long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        try {
            return super.get(timeout, unit);
        } catch (ExecutionException e) {
            noteSeen();
            throw e;
        }
    }

    @Override
    public RecordMetadata getNow(RecordMetadata absent) {
        return isDone() ? join() : absent;
    }

    @Override
    public boolean isCompletedExceptionally() {
        boolean hasFailed = super.isCompletedExceptionally();
        if (hasFailed) {
            noteSeen();
        }
        return hasFailed;
    }

    /** Called for each dependent stage, except those of {@code allOf} and {@code anyOf}. */
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        noteSeen();
        return super.newIncompleteFuture();
    }

    @Override
    public CompletableFuture<RecordMetadata> orTimeout(long timeout, TimeUnit unit) {
        return addOwnStage(() -> super.orTimeout(timeout, unit));
    }

    @Override
    public CompletableFuture<RecordMetadata> completeOnTimeout(
            RecordMetadata value, long timeout, TimeUnit unit) {
        return addOwnStage(() -> super.completeOnTimeout(value, timeout, unit));
    }

    /** Adds an action of the client itself. */
    void onDone(BiConsumer<RecordMetadata, Throwable> action) {
        var unused = addOwnStage(() -> whenComplete(action));
    }

    /** Adds one stage that shows the application nothing. */
    private synchronized CompletableFuture<RecordMetadata> addOwnStage(
            Supplier<CompletableFuture<RecordMetadata>> adding) {
        boolean wasSeen = seen;
        CompletableFuture<RecordMetadata> result = adding.get();
        ownStages++;
        seen = wasSeen;
        return result;
    }

    /** Describes a failure. Call it before the completion, which removes the dependent stages. */
    synchronized Outputs.Failed failure(String topic, TaffrailException why) {
        // Threads that wait in join or get are dependents too.
        boolean hasStages = getNumberOfDependents() > ownStages;
        return new Outputs.Failed(topic, why, sentAt, sender, () -> hasStages || isSeen());
    }

    private synchronized void noteSeen() {
        seen = true;
    }

    private synchronized boolean isSeen() {
        return seen;
    }

    private void requireMayWait() {
        if (!isDone()) {
            turn.requireOtherThread("wait for another record");
        }
    }

    /** Returns when the record began to wait for its topic, or empty if it did not wait. */
    OptionalLong deferredNanos() {
        return deferredNanos;
    }

    long timestampMs() {
        return timestampMs;
    }

    int bufferedBytes() {
        return bufferedBytes;
    }
}
