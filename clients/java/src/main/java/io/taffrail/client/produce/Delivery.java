// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.RecordMetadata;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.HandlerCall;
import io.taffrail.client.connection.Outputs;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;

/** Future of a record's position. It notes whether the application has asked for the result. */
final class Delivery extends CompletableFuture<RecordMetadata> {
    private final long timestampMs;
    private final int bufferedBytes;
    private final ProducerTurn turn;
    private final OptionalLong deferredNanos;
    private final long sentAt = Outputs.now();
    private final HandlerCall sender = HandlerCall.current();
    private int ownStages;
    private volatile boolean asked;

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
        return super.join();
    }

    @Override
    public RecordMetadata get() throws InterruptedException, ExecutionException {
        requireMayWait();
        return super.get();
    }

    @Override
    public RecordMetadata get(long timeout, TimeUnit unit)
            throws InterruptedException, ExecutionException, TimeoutException {
        asked = true;
        return super.get(timeout, unit);
    }

    @Override
    public RecordMetadata getNow(RecordMetadata absent) {
        asked = true;
        return super.getNow(absent);
    }

    @Override
    public boolean isCompletedExceptionally() {
        asked = true;
        return super.isCompletedExceptionally();
    }

    /** Called for each dependent stage, except those of {@code allOf} and {@code anyOf}. */
    @Override
    public <U> CompletableFuture<U> newIncompleteFuture() {
        asked = true;
        return super.newIncompleteFuture();
    }

    /** Adds an action of the client itself, which shows the application nothing. */
    synchronized void onDone(BiConsumer<RecordMetadata, Throwable> action) {
        ownStages++;
        var unused = whenComplete(action);
        asked = false;
    }

    /** Describes a failure. Call it before the completion, which removes the dependent stages. */
    synchronized Outputs.Failed failure(String topic, TaffrailException why) {
        boolean hasStages = getNumberOfDependents() > ownStages;
        return new Outputs.Failed(topic, why, sentAt, sender, () -> hasStages || isAsked());
    }

    private synchronized boolean isAsked() {
        return asked;
    }

    private void requireMayWait() {
        asked = true;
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
