// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.cluster.TopicImage;
import java.util.Map;
import java.util.Optional;

/**
 * Decisions that copy the defaults of retention and compaction into topics (P32). If brokers read
 * them from their own configuration, one start without a line of it could delete a topic's history.
 */
final class StoredRetention {
    private StoredRetention() {}

    /**
     * Returns a new or restored topic as the cluster stores it. A restored one keeps its defaults.
     */
    static TopicEntry ofNew(DecisionBuilder draft, TopicEntry topic) {
        if (!draft.supports(FeatureLevel.STORED_RETENTION)) {
            return topic.withStoredDefaults(Map.of()).withRestoreDowntime(Optional.empty());
        }
        return topic.storedDefaults().isEmpty()
                ? topic.withStoredDefaults(draft.ledger().defaults().toStore(topic.configs()))
                : topic;
    }

    /** Stores the present defaults in the topics that have none. Part of a finalize. */
    static void storeInAll(DecisionBuilder draft) {
        for (TopicImage each : draft.topics()) {
            TopicEntry stored = ofNew(draft, each.topic());
            if (!stored.equals(each.topic())) {
                draft.add(new MetadataChange.TopicChanged(stored));
            }
        }
    }
}
