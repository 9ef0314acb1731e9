// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator.state;

import java.time.Duration;

/**
 * Time limits of the coordinator.
 *
 * @param sessionMs longest silence of a member
 * @param shareMs shortest time between two assignments after changes of members (G14)
 * @param seekMs time after which the leaders are asked again for a start offset
 * @param expiryMs time after which an idle group is deleted (G13)
 */
public record GroupTimeouts(long sessionMs, long shareMs, long seekMs, long expiryMs) {
    public static final GroupTimeouts DEFAULT =
            new GroupTimeouts(10_000, 200, 1_000, Duration.ofDays(30).toMillis());

    /** Returns the interval at which idle groups are looked for. It exceeds a session timeout. */
    public long cleanUpMs() {
        return 6 * sessionMs;
    }

    /** Returns the interval of heartbeats, so that a member gets four in a session timeout. */
    public long heartbeatMs() {
        return sessionMs / 5;
    }

    /** Returns the time after which a lease ends without a renewal (G19): 6 s by default. */
    public long leaseMs() {
        return 3 * heartbeatMs();
    }
}
