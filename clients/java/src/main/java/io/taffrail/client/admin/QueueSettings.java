// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.admin;

import io.taffrail.client.connection.ArgumentChecks;
import java.time.Duration;

/**
 * Settings of a work queue. In a request, 0 and an empty text stand for the defaults. Descriptions
 * have the values in effect.
 *
 * @param deadTopic topic for the records that have failed
 * @param ordered whether a record waits for the earlier ones with its key. Like the two topics, it
 *     cannot be changed
 * @param maxAttempts attempts after which a record becomes a dead letter, or {@link #UNLIMITED}
 * @param backoff pause after the first failed attempt, which doubles up to {@code maxBackoff}
 * @param timeout time after which an attempt fails although its worker lives, or {@link
 *     #NO_TIMEOUT}
 * @param delay time after its append before which no record is delivered
 * @param maxOpen limit for the held, failed and delayed tasks of a partition
 */
public record QueueSettings(
        String topic,
        String deadTopic,
        boolean ordered,
        int maxAttempts,
        Duration backoff,
        Duration maxBackoff,
        Duration timeout,
        Duration delay,
        int maxOpen) {
    public static final int UNLIMITED = -1;
    public static final Duration NO_TIMEOUT = Duration.ofMillis(-1);

    /** Returns the defaults for a queue of this topic. */
    public static QueueSettings of(String topic) {
        return new QueueSettings(
                topic, "", false, 0, Duration.ZERO, Duration.ZERO, Duration.ZERO, Duration.ZERO, 0);
    }

    public QueueSettings withDeadTopic(String value) {
        return new QueueSettings(
                topic, value, ordered, maxAttempts, backoff, maxBackoff, timeout, delay, maxOpen);
    }

    public QueueSettings withOrdered(boolean value) {
        return new QueueSettings(
                topic, deadTopic, value, maxAttempts, backoff, maxBackoff, timeout, delay, maxOpen);
    }

    public QueueSettings withMaxAttempts(int value) {
        ArgumentChecks.ofZero("maxAttempts", value);
        return new QueueSettings(
                topic, deadTopic, ordered, value, backoff, maxBackoff, timeout, delay, maxOpen);
    }

    public QueueSettings withBackoff(Duration value) {
        ArgumentChecks.ofZero("backoff in milliseconds", value.toMillis());
        return new QueueSettings(
                topic, deadTopic, ordered, maxAttempts, value, maxBackoff, timeout, delay, maxOpen);
    }

    public QueueSettings withMaxBackoff(Duration value) {
        ArgumentChecks.ofZero("maxBackoff in milliseconds", value.toMillis());
        return new QueueSettings(
                topic, deadTopic, ordered, maxAttempts, backoff, value, timeout, delay, maxOpen);
    }

    public QueueSettings withTimeout(Duration value) {
        ArgumentChecks.ofZero("timeout in milliseconds", value.toMillis());
        return new QueueSettings(
                topic, deadTopic, ordered, maxAttempts, backoff, maxBackoff, value, delay, maxOpen);
    }

    public QueueSettings withDelay(Duration value) {
        return new QueueSettings(
                topic,
                deadTopic,
                ordered,
                maxAttempts,
                backoff,
                maxBackoff,
                timeout,
                value,
                maxOpen);
    }

    public QueueSettings withMaxOpen(int value) {
        ArgumentChecks.ofZero("maxOpen", value);
        return new QueueSettings(
                topic, deadTopic, ordered, maxAttempts, backoff, maxBackoff, timeout, delay, value);
    }
}
