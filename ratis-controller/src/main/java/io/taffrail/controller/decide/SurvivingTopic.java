// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.TopicId;
import io.taffrail.model.TopicPartition;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.model.cluster.TopicImage;
import io.taffrail.model.recovery.SurvivingNodeReport;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Collects what is left of one topic when a cluster is rebuilt from its surviving nodes (P24): its
 * entry in the surviving controller's metadata, and its logs on the surviving brokers. Either may
 * be missing.
 *
 * @param known the topic in the controller's metadata
 * @param logs logs by partition, then by broker id
 * @param seenAt newest metadata of a node that has this topic
 */
record SurvivingTopic(
        String name,
        TopicId id,
        Optional<TopicImage> known,
        SortedMap<Integer, SortedMap<Integer, SurvivingNodeReport.Log>> logs,
        MetadataVersion seenAt) {

    /**
     * Returns all topics, ordered by name. Of topics with the same name, the latest comes first.
     */
    static List<SurvivingTopic> of(MetadataImage image, List<SurvivingNodeReport> brokers) {
        Map<TopicId, SurvivingTopic> topics = new LinkedHashMap<>();
        for (TopicImage topic : DecisionBuilder.topics(image)) {
            TopicId id = topic.topic().topicId();
            topics.put(
                    id,
                    new SurvivingTopic(
                            topic.topic().name(),
                            id,
                            Optional.of(topic),
                            new TreeMap<>(),
                            image.version()));
        }
        for (SurvivingNodeReport broker : brokers) {
            for (SurvivingNodeReport.Log log : broker.logs()) {
                TopicPartition partition = log.partition();
                SurvivingTopic topic =
                        topics.computeIfAbsent(
                                partition.topicId(),
                                id ->
                                        new SurvivingTopic(
                                                partition.topic(),
                                                id,
                                                Optional.empty(),
                                                new TreeMap<>(),
                                                MetadataVersion.NONE));
                topic.logs
                        .computeIfAbsent(partition.partition(), any -> new TreeMap<>())
                        .put(broker.nodeId(), log);
                topics.put(topic.id, topic.alsoSeenAt(broker.appliedMetadata()));
            }
        }
        return topics.values().stream()
                .sorted(
                        Comparator.comparing(SurvivingTopic::name)
                                .thenComparing(SurvivingTopic::seenAt, Comparator.reverseOrder())
                                .thenComparing(topic -> !topic.isLatestOfEquals(image.version())))
                .toList();
    }

    private SurvivingTopic alsoSeenAt(MetadataVersion version) {
        return seenAt.isAtLeast(version)
                ? this
                : new SurvivingTopic(name, id, known, logs, version);
    }

    /**
     * Decides between two topics of one name on the same broker, which stopped while it deleted the
     * earlier one. If the broker is ahead of the controller, the controller knows the earlier one.
     */
    private boolean isLatestOfEquals(MetadataVersion ofController) {
        return known.isPresent() == ofController.isAtLeast(seenAt);
    }

    /** Returns the logs of a partition by broker id. */
    SortedMap<Integer, SurvivingNodeReport.Log> logsOf(int partition) {
        return logs.getOrDefault(partition, Collections.emptySortedMap());
    }

    /** Returns the number of partitions for which there is evidence. */
    int partitionCount() {
        return Math.max(
                known.map(topic -> topic.partitions().size()).orElse(0),
                logs.isEmpty() ? 0 : logs.lastKey() + 1);
    }
}
