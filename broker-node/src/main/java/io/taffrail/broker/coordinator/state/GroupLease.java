// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/**
 * The stored record that a holder outside the coordinator, such as a Kafka gateway, manages a
 * group's members and assignments for now (G19). The lease ends unless its holder renews it.
 *
 * @param number fencing token from the sequence of grants (G1)
 * @param protocol label that the holder named when it took the lease
 * @param isLeft whether the holder has stopped or fallen silent, so that any other may take the
 *     group
 */
public record GroupLease(
        long number, String holder, String protocol, GroupLeaseHandover handover, boolean isLeft) {

    public int handoverBytes() {
        return handover.state().length();
    }

    /** Returns the time after which it ends, unless it is renewed or taken. */
    long timeoutMs(GroupTimeouts timeouts) {
        return isLeft ? handover.waitMs() : timeouts.leaseMs();
    }
}
