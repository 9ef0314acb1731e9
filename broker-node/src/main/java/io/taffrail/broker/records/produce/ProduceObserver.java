// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.produce;

/** Listener for what clients write, for metrics. Called on any thread, and must not block. */
public interface ProduceObserver {
    /** Ignores all events. */
    ProduceObserver NONE = new ProduceObserver() {};

    /**
     * Called when a request with records has arrived.
     *
     * @param bytes size on the wire, before gRPC decompresses it
     */
    default void received(int bytes) {}

    /**
     * Called when a request is acknowledged. For an Append, called once for each partition.
     *
     * @param records number of records
     * @param nanos time from the request's arrival to the answer
     */
    default void acknowledged(int records, long nanos) {}

    /**
     * Called when a request, a slot or a stream ends with an error.
     *
     * @param reason name of the {@link io.taffrail.model.LogError}, or of the gRPC code if there is
     *     none
     */
    default void failed(String reason) {}

    /** Called when a slot is opened. {@link #slotClosed} follows later. */
    default void slotOpened() {}

    default void slotClosed() {}
}
