// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

import com.google.rpc.Status;
import io.taffrail.api.v1.Demand;
import io.taffrail.api.v1.FetchResponse;
import io.taffrail.model.RefusedException;

/**
 * Serves one partition that a client reads on a Fetch stream. One stream carries many partitions,
 * each under a number that is called its slot. Used on the stream's thread.
 */
interface FetchSlot {
    /** Stream of the slot, or the slot that it reads for. */
    interface Owner {
        /**
         * Called once, when the slot has ended by itself.
         *
         * @param last response that tells the client why
         */
        void onEnd(FetchSlot slot, FetchResponse last);
    }

    int number();

    /**
     * Adds credit.
     *
     * @throws RefusedException if the credit is negative
     */
    void grant(Demand demand) throws RefusedException;

    /** Called when the client will grant no more credit. The slot ends once its credit is used. */
    void onHalfClose();

    /**
     * Sends the state of the partition if nothing was sent for {@code quietNanos}. Otherwise the
     * client would take a quiet partition for a dead connection.
     */
    void onTick(long nowNanos, long quietNanos);

    /** Ends the slot with this status. Has no effect if it has ended. */
    void end(Status why);

    /** Releases what the slot holds. It calls its owner no more. */
    void release();
}
