// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Decides how long a caller waits for a topic that the broker does not know, because the topic may
 * just have been created. A program that keeps asking for it stops waiting, or a bulk load would
 * spend that time on each record. For one thread.
 */
final class UnknownTopicGrace {
    private static final Duration GRACE = Duration.ofSeconds(1);

    /** The second wait is for a program that creates the topic after its first failure. */
    private static final int WAITS_IN_A_ROW = 2;

    private static final long FORGOTTEN_AFTER_NANOS = 2 * GRACE.toNanos();

    private record Misses(int count, long lastNanos) {}

    private final Map<String, Misses> misses = new HashMap<>();

    Duration graceFor(String topic, long nowNanos) {
        misses.values().removeIf(each -> nowNanos - each.lastNanos() > FORGOTTEN_AFTER_NANOS);
        Misses known = misses.get(topic);
        return known != null && known.count() >= WAITS_IN_A_ROW ? Duration.ZERO : GRACE;
    }

    /** Called when a caller has been told that the topic does not exist. */
    void onMiss(String topic, long nowNanos) {
        int before = misses.containsKey(topic) ? misses.get(topic).count() : 0;
        misses.put(topic, new Misses(Math.min(before + 1, WAITS_IN_A_ROW), nowNanos));
    }
}
