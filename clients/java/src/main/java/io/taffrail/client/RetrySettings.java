// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client;

import io.taffrail.model.TopicPartition;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;

/**
 * Treatment of a record whose handler fails in a {@link Processor}. Immutable.
 *
 * @param attempts number of attempts in all. Leave it alone with {@link OnFailure#RETRY}
 * @param backoff time before the second attempt. It doubles for each further one, up to 30 s
 * @param deadLetterTopic topic that stores the record after its last attempt
 * @param onFailure reaction to a record that keeps failing. Default: DEAD_LETTER if there is such a
 *     topic. Otherwise RETRY
 */
public record RetrySettings(
        int attempts,
        Duration backoff,
        Optional<String> deadLetterTopic,
        Optional<OnFailure> onFailure) {

    public RetrySettings {
        SettingRanges.check("attempts", attempts, 1, Integer.MAX_VALUE);
        SettingRanges.checkNotNegative("backoff", backoff);
        deadLetterTopic.ifPresent(TopicPartition::requireTopicName);
        Objects.requireNonNull(onFailure, "onFailure");
    }

    /** Returns three attempts, a back-off of 1 s, and no dead-letter topic. */
    public static RetrySettings defaults() {
        return new RetrySettings(3, Duration.ofSeconds(1), Optional.empty(), Optional.empty());
    }

    public RetrySettings withAttempts(int value) {
        return new RetrySettings(value, backoff, deadLetterTopic, onFailure);
    }

    public RetrySettings withBackoff(Duration value) {
        return new RetrySettings(attempts, value, deadLetterTopic, onFailure);
    }

    public RetrySettings withDeadLetterTopic(String value) {
        return new RetrySettings(attempts, backoff, Optional.of(value), onFailure);
    }

    public RetrySettings withOnFailure(OnFailure value) {
        return new RetrySettings(attempts, backoff, deadLetterTopic, Optional.of(value));
    }
}
