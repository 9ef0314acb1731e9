// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

import com.google.rpc.Status;
import io.taffrail.broker.replication.api.PartitionLookup.Elsewhere;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;

/**
 * Serves one partition that a client writes to on a Produce stream. One stream carries many
 * partitions, each under a number that is called its slot. Used on the stream's thread.
 */
interface ProduceSlot {
    /** Stream of the slot. */
    interface Owner {
        /** Called once, when the slot has ended by itself. */
        void onEnd(ProduceSlot slot, Status why);

        /**
         * Called instead of {@link #onEnd} if another broker leads the partition. A slot that
         * forwards takes this one's place.
         */
        void onLedElsewhere(LeaderProduceSlot slot, ProduceSlotOptions terms, Elsewhere leader);
    }

    int number();

    /** Accepts a request with records. Requests after a failed one are ignored. */
    void take(WriteRequest request);

    /** Lets requests wait for further ones, so that they share an fsync, or ends that. */
    default void gather(boolean isOn) {}

    /** Ends the slot with this status, once all requests before are appended and answered. */
    void refuse(Status why);

    /** Returns whether all requests are answered. */
    boolean isIdle();

    /** Appends nothing more. Requests that are in the log are still answered. */
    void stop();

    /**
     * Appends nothing more to logs of this broker, because their leaderships are about to end. The
     * slot stays open until then, so that the client learns who leads next.
     */
    void finishWrites();

    /** Returns whether everything that was appended to logs of this broker is answered. */
    boolean writesAreAnswered();

    /** Releases what the slot holds. It sends nothing more and calls its owner no more. */
    void release();

    /** Tells the client that the slot is open, if nothing was sent for {@code silenceNanos}. */
    void breakSilence(long silenceNanos);

    static LogFailure tooManyInFlight(ProduceLimits limits) {
        return LogFailure.of(
                LogError.OVERLOADED,
                "the slot has more than " + limits.maxInFlight() + " unanswered requests");
    }
}
