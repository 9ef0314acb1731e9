// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Optional;

/**
 * Request of a handler to get the same record or batch again, for example because its database is
 * down. It uses no attempt, with every {@link OnFailure}. It also counts as the cause of another
 * exception.
 */
public final class RetryLaterException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final Duration delay; // null for the back-off

    /** Asks for another call after {@link RetrySettings#backoff}. */
    public RetryLaterException() {
        super("try again later");
        this.delay = null;
    }

    /** Asks for another call after this time, or after the back-off if it is negative. */
    public RetryLaterException(Duration delay) {
        super("try again in " + delay);
        // An exception from here would count as a failed attempt.
        this.delay =
                delay == null || delay.isNegative()
                        ? null
                        : Collections.min(List.of(delay, SettingRanges.LONGEST));
    }

    /** Does the same, with a cause that is logged and becomes the job's last error. */
    public RetryLaterException(Duration delay, Throwable cause) {
        this(delay);
        initCause(cause);
    }

    public Optional<Duration> delay() {
        return Optional.ofNullable(delay);
    }
}
