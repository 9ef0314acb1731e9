// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

/**
 * Holds the last renewal of a consumer group's lease: when the lease ends, and what its holder
 * reported about the group. It exists only in memory (G19).
 *
 * @param deadlineMs time at which the lease ends
 * @param bytes estimate of the heap that the lease occupies with its report
 */
public record GroupLeaseRenewal(long deadlineMs, LeaseReport report, long bytes) {
    public static GroupLeaseRenewal of(LeaseReport report, DecisionTime now, long timeoutMs) {
        return new GroupLeaseRenewal(now.ms() + timeoutMs, report, GroupHeapSizes.ofLease(report));
    }
}
