// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/**
 * Holds the state that the holder of a group's lease, such as a Kafka gateway, stores for the next
 * holder (G19). The coordinator treats it as opaque bytes.
 *
 * @param state its bytes as characters of Latin-1, which is immutable and takes no more memory
 * @param waitMs time for which the lease waits for the next holder
 * @param version order among the states of one lease, because renewals can overtake each other
 */
public record GroupLeaseHandover(String state, int waitMs, long version) {
    public static final GroupLeaseHandover NONE = new GroupLeaseHandover("", 0, 0);

    public boolean isEmpty() {
        return state.isEmpty();
    }
}
