// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.taffrail.api.HealthKind;
import io.taffrail.api.v1.HealthProblem;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.config.TopicDefaults;
import io.taffrail.model.config.TopicSetting;
import java.util.List;

/**
 * Builds the health notice for topics whose {@code max.message.bytes} is above the largest batch
 * that a broker serves to Kafka's clients. Kafka's consumers would stop at such a batch. Pure.
 */
public final class KafkaBatchLimit {
    private KafkaBatchLimit() {}

    /** Returns a notice if there are such topics. */
    public static List<HealthProblem> notices(
            MetadataImage image, TopicDefaults defaults, int brokerId, int servedBytes) {
        List<String> topics =
                image.topicIdsByName().values().stream()
                        .map(id -> image.topic(id).orElseThrow().topic())
                        .filter(topic ->
                                !topic.internal() && allowedBytes(topic, defaults) > servedBytes)
                        .map(TopicEntry::name)
                        .toList();
        if (topics.isEmpty()) {
            return List.of();
        }
        String names = ProblemSummaries.firstNames(topics, name -> name);
        return List.of(
                HealthKind.KAFKA_BATCH_LIMIT.problem(
                        "broker %d serves Kafka's clients batches of at most %d bytes, but max.message.bytes is higher for %s"
                                .formatted(brokerId, servedBytes, names),
                        "Kafka's producers cannot send a larger batch, and Kafka's consumers stop at it. Lower max.message.bytes, or give the broker a heap of more than 32 times that size, which helps up to 100 MiB. The dead-letter topic of a queue needs 2 KiB more than the queue's topic"));
    }

    private static long allowedBytes(TopicEntry topic, TopicDefaults defaults) {
        return Long.parseLong(
                defaults.effective(topic.configs(), TopicSetting.MAX_MESSAGE_BYTES).strip());
    }
}
