// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.trace;

import io.taffrail.broker.replication.api.AppendTicket;
import io.taffrail.model.TopicPartition;

/**
 * Listener that records requests as spans. Called on any thread, and must not block.
 *
 * <p>All methods take the W3C trace context of the request, and the time at which the work began,
 * from the broker's clock.
 */
public interface RequestTraces extends AutoCloseable {
    /** Records nothing. */
    RequestTraces OFF = new RequestTraces() {};

    /** Returns whether any request may get spans. */
    default boolean isOn() {
        return false;
    }

    /** Called when the log has accepted or refused the records of a request. */
    default void appended(
            TraceContext trace, long beganNanos, TopicPartition partition, AppendTicket ticket) {}

    /** Called when a response with records is handed to the transport. */
    default void fetched(
            TraceContext trace,
            long beganNanos,
            TopicPartition partition,
            long fromOffset,
            long records,
            long bytes) {}

    /** Sends the spans that are left, for at most a second. */
    @Override
    default void close() {}
}
