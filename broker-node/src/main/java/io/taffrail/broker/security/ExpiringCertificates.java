// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import com.google.common.base.Ascii;
import com.google.common.collect.Comparators;
import io.taffrail.model.Clock;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs a warning for clients whose certificates expire soon, and counts their subjects for a
 * metric. Only accepted certificates count, because anybody can invent a refused one. Thread-safe.
 */
final class ExpiringCertificates {
    private static final Logger LOG = LoggerFactory.getLogger(ExpiringCertificates.class);
    private static final int MAX_SUBJECTS = 1_000;
    private static final int SUBJECT_CHARACTERS = 200;
    private static final Duration NOTICE = Duration.ofDays(14);

    /** Time for which a subject counts after its last connection, which covers daily jobs. */
    private static final Duration MEMORY = Duration.ofHours(25);

    /**
     * The same after a renewal. Other clients of the subject may still have the old certificate.
     */
    private static final Duration MEMORY_AFTER_RENEWAL = Duration.ofHours(1);

    private record Use(Instant last, Duration memory) {}

    private final Clock clock;
    private final Map<String, Use> subjects = new HashMap<>(); // guarded by this

    ExpiringCertificates(Clock clock) {
        this.clock = clock;
    }

    void onHandshake(SSLSession session) {
        try {
            X509Certificate shown = (X509Certificate) session.getPeerCertificates()[0];
            onUse(
                    Ascii.truncate(
                            shown.getSubjectX500Principal().toString(), SUBJECT_CHARACTERS, "..."),
                    shown.getNotBefore().toInstant(),
                    shown.getNotAfter().toInstant());
        } catch (SSLPeerUnverifiedException e) {
            // The client has no certificate.
        }
    }

    synchronized void onUse(String subject, Instant validFrom, Instant expiry) {
        Instant now = Instant.ofEpochMilli(clock.wallMs());
        if (!isSoon(now, validFrom, expiry)) {
            subjects.computeIfPresent(
                    subject, (same, use) -> new Use(use.last, MEMORY_AFTER_RENEWAL));
        } else if (subjects.containsKey(subject)) {
            subjects.put(subject, new Use(now, MEMORY));
        } else if (count() < MAX_SUBJECTS) {
            subjects.put(subject, new Use(now, MEMORY));
            LOG.warn("the client certificate of {} expires at {}: renew it", subject, expiry);
        }
    }

    /**
     * Returns whether a certificate needs attention. Machines renew a short-lived one before its
     * last fifth.
     */
    static boolean isSoon(Instant now, Instant validFrom, Instant expiry) {
        return !now.plus(Comparators.min(NOTICE, Duration.between(validFrom, expiry).dividedBy(5)))
                .isBefore(expiry);
    }

    synchronized int count() {
        Instant now = Instant.ofEpochMilli(clock.wallMs());
        subjects.values().removeIf(use -> use.last.plus(use.memory).isBefore(now));
        return subjects.size();
    }
}
