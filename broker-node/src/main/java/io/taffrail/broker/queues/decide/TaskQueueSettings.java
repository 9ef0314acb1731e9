// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.stream.Collectors;

/**
 * Holds the settings of a work queue, as its coordinator applies them. The two topics and {@code
 * ordered} never change.
 *
 * @param ordered whether the records of a key wait for each other (Q7)
 * @param maxAttempts attempts after which a task becomes a dead letter; empty means no limit
 * @param backoffMs pause after the first failed attempt, which doubles with each further one
 * @param timeoutMs time after which an attempt fails although its worker lives (Q3)
 * @param delayMs time after its append before which no record is delivered (Q9)
 * @param maxOpen limit for the open tasks of a partition (Q8)
 */
public record TaskQueueSettings(
        String topic,
        String deadTopic,
        boolean ordered,
        OptionalInt maxAttempts,
        long backoffMs,
        long maxBackoffMs,
        OptionalLong timeoutMs,
        long delayMs,
        int maxOpen) {

    /**
     * Names the settings that differ from {@code wanted}, as the API calls them, with both values.
     */
    public String differencesTo(TaskQueueSettings wanted) {
        Map<String, Object> others = wanted.byName();
        return byName().entrySet().stream()
                .filter(each -> !each.getValue().equals(others.get(each.getKey())))
                .map(each ->
                        "%s is %s, not %s"
                                .formatted(
                                        each.getKey(), each.getValue(), others.get(each.getKey())))
                .collect(Collectors.joining("; "));
    }

    private Map<String, Object> byName() {
        Map<String, Object> values = new LinkedHashMap<>();
        values.put("topic", topic);
        values.put("dead_topic", deadTopic);
        values.put("ordered", ordered);
        values.put("max_attempts", maxAttempts.isPresent() ? maxAttempts.getAsInt() : "unlimited");
        values.put("backoff_ms", backoffMs);
        values.put("max_backoff_ms", maxBackoffMs);
        values.put("timeout_ms", timeoutMs.isPresent() ? timeoutMs.getAsLong() : "unlimited");
        values.put("delay_ms", delayMs);
        values.put("max_open", maxOpen);
        return values;
    }

    /** Returns whether a task may be tried again after this many attempts. */
    boolean allowsMoreThan(int attempts) {
        return maxAttempts.isEmpty() || attempts < maxAttempts.getAsInt();
    }

    /** Returns the pause after an attempt. It is up to a fifth shorter, so that retries spread. */
    long backoffMs(int attempts, long offset) {
        double fullMs =
                Math.min((double) maxBackoffMs, Math.scalb((double) backoffMs, attempts - 1));
        double jitter = (((offset * 31 + attempts) * 0x9E3779B97F4A7C15L) >>> 54) / 1024.0;
        return (long) (fullMs * (1 - jitter / 5));
    }
}
