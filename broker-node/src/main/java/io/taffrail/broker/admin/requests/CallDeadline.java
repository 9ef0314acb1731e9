// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.requests;

import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Computes how long the handler of the current gRPC call may wait. That is less than the client's
 * deadline allows, so that the reason of a failure still reaches the client.
 */
public final class CallDeadline {
    private CallDeadline() {}

    /**
     * Returns the time until shortly before the client's deadline, so that the reason of a failure
     * still reaches the client. Returns at most {@code atMost}.
     */
    public static Duration remaining(Duration atMost) {
        return part(95, atMost);
    }

    /**
     * Returns a part of the time until the client's deadline, for a caller that needs another
     * margin than that of {@link #remaining}. Returns at most {@code atMost}.
     */
    public static Duration part(int percent, Duration atMost) {
        Deadline deadline = Context.current().getDeadline();
        if (deadline == null) {
            return atMost;
        }
        long leftMs = Math.max(0, deadline.timeRemaining(TimeUnit.MILLISECONDS)) * percent / 100;
        return leftMs < atMost.toMillis() ? Duration.ofMillis(leftMs) : atMost;
    }
}
