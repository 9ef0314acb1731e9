// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

/** Reader of a broker's count of reserved deliveries, which workers cannot tell from others. */
public final class ReservedTasks {
    private ReservedTasks() {}

    /** Returns how many tasks the broker has sent without a write since its start (Q17). */
    public static long of(Broker broker) {
        return broker.queueReports().reservedTasks();
    }
}
