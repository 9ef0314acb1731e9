// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kafka.group;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers for 2.5 seconds which topics a subscription matches, so that members with the same
 * principal and subscription need only one lookup. For one thread.
 */
final class SubscribedTopicsCache {
    /** Below the interval, so that a lone member's topics are looked up for each heartbeat (N5). */
    private static final int VALID_MS = 2_500;

    private record Question(String principal, KafkaTopicSubscription subscription) {}

    private record Found(List<KafkaTopicSubscription.Topic> topics, long endMs) {}

    private final Map<Question, Found> recent = new HashMap<>();

    Optional<List<KafkaTopicSubscription.Topic>> find(
            long nowMs, String principal, KafkaTopicSubscription subscription) {
        return Optional.ofNullable(recent.get(new Question(principal, subscription)))
                .filter(found -> nowMs < found.endMs)
                .map(Found::topics);
    }

    /** Keeps the topics, unless those that were found earlier are still valid. */
    void note(
            long nowMs,
            String principal,
            KafkaTopicSubscription subscription,
            List<KafkaTopicSubscription.Topic> topics) {
        if (find(nowMs, principal, subscription).isEmpty()) {
            recent.put(new Question(principal, subscription), new Found(topics, nowMs + VALID_MS));
        }
    }

    void expire(long nowMs) {
        recent.values().removeIf(found -> nowMs >= found.endMs);
    }

    long bytes() {
        return recent.entrySet().stream()
                .mapToLong(each ->
                        each.getKey().subscription.bytes()
                                + 128L * (1 + each.getValue().topics.size()))
                .sum();
    }
}
