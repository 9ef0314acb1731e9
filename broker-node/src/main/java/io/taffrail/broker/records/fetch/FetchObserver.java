// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.records.fetch;

/** Listener for what clients read, for metrics. Called on many threads, and must not block. */
public interface FetchObserver {
    /** Ignores all events. */
    FetchObserver NONE = new FetchObserver() {};

    /** Called when Fetch or Read has handed records to the transport. */
    default void served(long bytes, long records) {}

    /** Called in addition to {@link #served} if the records came from a follower on this broker. */
    default void servedByFollower(long bytes) {}

    /** Called when the number of Fetch streams changes. */
    default void streams(int change) {}

    /** Called when the number of open slots changes. */
    default void slots(int change) {}

    /** Called when the memory changes that responses hold until clients receive them. */
    default void heldBytes(long change) {}
}
