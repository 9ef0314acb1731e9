// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model.recovery;

import io.taffrail.model.TopicId;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Report of what may be lost or changed when a cluster is rebuilt from the data directories of its
 * stopped nodes, for example after the loss of most controllers (P24). {@code taffrail recovery
 * plan} shows it to the operator before anything is applied.
 *
 * @param metadataTimeMs time of the last command in the newest controller's log. Later changes of
 *     settings, rules and quotas are lost
 * @param lostBrokerIds registered brokers without a report. Their disks count as lost
 * @param formerRetention by topic name: the topic's own settings of retention that the recovery
 *     removes
 */
public record RecoveryReview(
        long metadataTimeMs,
        List<Integer> lostBrokerIds,
        List<Finding> findings,
        SortedMap<String, Map<String, String>> formerRetention) {
    /** Reason why partitions need the operator's attention. */
    public enum Kind {
        /**
         * Brokers have logs of a topic that the controller did not know. The topic is created
         * again.
         */
        UNKNOWN_TOPIC,
        /** Brokers have logs of further partitions of a known topic. The partitions are added. */
        UNKNOWN_PARTITIONS,
        /**
         * A later topic has the same name, so this one was deleted. Its logs become strays (P4).
         */
        DELETED_TOPIC,
        /** No broker has a log. The partitions get no leader. */
        NO_REPLICA,
        /** The missing replicas alone could have acknowledged records. */
        MAY_LACK_RECORDS,
        /**
         * A replica may lack records that it has acknowledged, because its log or journal is
         * damaged.
         */
        DAMAGED_REPLICA
    }

    /** Partitions of one topic that need attention for the same reason. */
    public record Finding(Kind kind, String topic, TopicId topicId, List<Integer> partitions) {
        public Finding {
            partitions = List.copyOf(partitions);
        }
    }

    public RecoveryReview {
        lostBrokerIds = List.copyOf(lostBrokerIds);
        findings = List.copyOf(findings);
        formerRetention = Collections.unmodifiableSortedMap(new TreeMap<>(formerRetention));
    }
}
