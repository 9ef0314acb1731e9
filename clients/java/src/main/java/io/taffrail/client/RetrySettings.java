// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import io.taffrail.model.TopicPartition;
import java.time.Duration;
import java.util.Optional;

/**
 * Treatment of a record whose handler fails in a {@link Processor}. Immutable.
 *
 * @param attempts number of attempts in all
 * @param backoff time before the second attempt. It doubles for each further one, up to 30 s
 * @param deadLetterTopic topic that stores the record after its last attempt. Without one, the
 *     record is logged and skipped
 */
public record RetrySettings(int attempts, Duration backoff, Optional<String> deadLetterTopic) {
    private static final Duration LONGEST_DOUBLED = Duration.ofSeconds(30);

    public RetrySettings {
        Positive.check("attempts", attempts, 1, Integer.MAX_VALUE);
        Positive.checkNotNegative("backoff", backoff);
        deadLetterTopic.ifPresent(TopicPartition::requireTopicName);
    }

    /** Returns three attempts, a back-off of 1 s, and no dead-letter topic. */
    public static RetrySettings defaults() {
        return new RetrySettings(3, Duration.ofSeconds(1), Optional.empty());
    }

    public RetrySettings withAttempts(int value) {
        return new RetrySettings(value, backoff, deadLetterTopic);
    }

    public RetrySettings withBackoff(Duration value) {
        return new RetrySettings(attempts, value, deadLetterTopic);
    }

    public RetrySettings withDeadLetterTopic(String value) {
        return new RetrySettings(attempts, backoff, Optional.of(value));
    }

    /** Returns the time to wait after so many failed attempts. */
    Duration backoffAfter(int failures) {
        if (backoff.compareTo(LONGEST_DOUBLED) >= 0) {
            return backoff;
        }
        Duration doubled = backoff.multipliedBy(1L << Math.min(failures - 1, 30));
        return doubled.compareTo(LONGEST_DOUBLED) < 0 ? doubled : LONGEST_DOUBLED;
    }
}
