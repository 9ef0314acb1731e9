// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.RefusedException;
import io.taffrail.model.access.Quota;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Counts the requests, bytes in and bytes out of one principal on this broker against its quota,
 * and computes how long the principal must wait. Thread-safe.
 */
final class PrincipalThrottle {
    private static final Duration BURST = Duration.ofSeconds(1);
    private static final Duration LONGEST_DELAY = Duration.ofSeconds(30);

    /**
     * Debts up to which a caller that paces itself is not delayed. A gateway owes one request for
     * each connection of the principal. A caller that does not keep its word gains this much once.
     */
    private static final long CREDIT_BYTES = 1 << 30;

    private static final long CREDIT_REQUESTS = 10_000;

    /**
     * Heartbeats wait behind the pause, and sessions may have 10 s. With a shorter one, the debt of
     * many connections would grow.
     */
    private static final Duration LONGEST_REQUEST_PAUSE = Duration.ofSeconds(3);

    /** Rates of a quota. */
    enum Rate {
        BYTES_IN,
        BYTES_OUT,
        REQUESTS;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    private final String principal;
    private final Clock clock;
    private final Quota quota;
    private final QuotaDelays delays;
    private final ThrottledSendQueue turns;
    private final Map<Rate, RateLimit> limits;

    PrincipalThrottle(String principal, Quota quota, Clock clock, QuotaDelays delays) {
        this.principal = principal;
        this.clock = clock;
        this.quota = quota;
        this.delays = delays;
        this.turns = new ThrottledSendQueue(this, clock);
        long now = clock.nanoTime();
        this.limits =
                Map.of(
                        Rate.BYTES_IN,
                        new RateLimit(quota.bytesIn(), BURST, now),
                        Rate.BYTES_OUT,
                        new RateLimit(quota.bytesOut(), BURST, now),
                        Rate.REQUESTS,
                        new RateLimit(quota.requests(), BURST, now));
    }

    /**
     * Counts a request, and returns how long it must wait for the earlier ones to be paid.
     *
     * @param bytes rate that the records of this method count in, if it has any
     * @param isPaced whether the caller pauses by itself after each response
     * @throws RefusedException if that is too long. The request is not counted then
     */
    long admit(Optional<Rate> bytes, int requestBytes, boolean isPaced) throws RefusedException {
        long delay =
                Math.max(
                        delayNanos(Rate.REQUESTS, isPaced),
                        bytes.isPresent() ? delayNanos(bytes.get(), isPaced) : 0);
        take(Rate.REQUESTS, 1);
        if (bytes.equals(Optional.of(Rate.BYTES_IN))) {
            take(Rate.BYTES_IN, requestBytes);
        }
        return delay;
    }

    void take(Rate rate, long amount) {
        limits.get(rate).take(amount, clock.nanoTime());
    }

    ThrottledSendQueue turns() {
        return turns;
    }

    long debtNanos(Rate rate) {
        return limits.get(rate).debtNanos(clock.nanoTime());
    }

    /** Returns the quota of a rate, or 0 if there is none. */
    long perSecond(Rate rate) {
        return limits.get(rate).perSecond();
    }

    /** Returns whether a caller that paces itself may go on at once. */
    boolean hasCredit(Rate rate) {
        return debtNanos(rate) / 1e9 * perSecond(rate)
                <= (rate == Rate.REQUESTS ? CREDIT_REQUESTS : CREDIT_BYTES);
    }

    /**
     * Returns the time for which a caller that paces itself must pause.
     *
     * @param counts whether to add it to the metric of delays
     */
    long pauseMs(Rate rate, boolean counts) {
        long nanos =
                Math.min(
                        debtNanos(rate),
                        rate == Rate.REQUESTS ? LONGEST_REQUEST_PAUSE.toNanos() : Long.MAX_VALUE);
        if (counts && nanos > 0) {
            delays.add(quota, rate, nanos);
        }
        return TimeUnit.NANOSECONDS.toMillis(nanos);
    }

    private long delayNanos(Rate rate, boolean isPaced) throws RefusedException {
        if (isPaced && hasCredit(rate)) {
            return 0;
        }
        long delay = debtNanos(rate);
        countDelay(rate, delay);
        return delay;
    }

    /**
     * Counts in the metrics that the caller waits.
     *
     * @throws RefusedException if the wait is too long
     */
    void countDelay(Rate rate, long nanos) throws RefusedException {
        if (nanos > LONGEST_DELAY.toNanos()) {
            throw new RefusedException(
                    LogFailure.of(
                            LogError.QUOTA_EXCEEDED,
                            "%s would have to wait %d s for its quota of %s"
                                    .formatted(
                                            principal,
                                            TimeUnit.NANOSECONDS.toSeconds(nanos),
                                            rate.label())));
        }
        if (nanos > 0) {
            delays.add(quota, rate, nanos);
        }
    }
}
