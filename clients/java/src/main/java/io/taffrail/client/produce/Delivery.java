// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import io.taffrail.client.RecordMetadata;
import io.taffrail.client.TaffrailException;
import io.taffrail.client.connection.HandlerCall;
import io.taffrail.client.connection.InputPeriod;
import io.taffrail.client.connection.Outputs;
import java.util.OptionalLong;
import java.util.concurrent.ExecutionException;

/** Future of a record's position. */
final class Delivery extends WatchedFuture<RecordMetadata> {
    private final long timestampMs;
    private final int bufferedBytes;
    private final ProducerTurn turn;
    private final OptionalLong deferredNanos;
    private final long sentAt = Outputs.now();
    private final HandlerCall sender = HandlerCall.current();
    private final InputPeriod period = InputPeriod.current();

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

    /** Describes a failure. Call it before the completion, which removes the dependent stages. */
    Outputs.Failed failure(String topic, TaffrailException why) {
        // Nobody can tell whether the result of allOf is looked at. So it answers for no input's
        // output, but a web server that waits with it must not end a loop.
        boolean isAwaited = period.isOutsideOfLoops() && hasUnknownDependents();
        return new Outputs.Failed(
                topic,
                why,
                sentAt,
                sender,
                period,
                () -> isAwaited || isSeen(question -> period.isInTime(question, sentAt)));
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
