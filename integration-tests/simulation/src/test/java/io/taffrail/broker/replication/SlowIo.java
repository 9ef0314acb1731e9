// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication;

import java.time.Duration;

/** Access to the listeners of a broker's logs. */
public final class SlowIo {
    private SlowIo() {}

    /** Reports for each open log that an operation has been running for {@code duration}. */
    public static void report(ReplicaSupervisor replicas, Duration duration) {
        replicas.all()
                .forEach(replica -> replica.log().ifPresent(log -> replica.ioSlow(log, duration)));
    }
}
