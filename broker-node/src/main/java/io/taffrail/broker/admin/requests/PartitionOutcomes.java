// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.requests;

import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.MetadataChange;
import io.taffrail.api.internal.v1.PartitionName;
import io.taffrail.api.internal.v1.PartitionOutcome;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.model.cluster.MetadataChange.PartitionChanged;
import io.taffrail.model.cluster.PartitionEntry;
import java.util.Optional;

/**
 * Reads the result that the active controller returns for each partition of a change, such as an
 * election or a reassignment: which partition it is, and its new state.
 */
public final class PartitionOutcomes {
    private PartitionOutcomes() {}

    public static PartitionRef ref(PartitionOutcome outcome) {
        return ref(outcome.getPartition());
    }

    /** Returns the reference that clients use. It has the topic's id if the topic exists. */
    public static PartitionRef ref(PartitionName name) {
        PartitionRef.Builder ref =
                PartitionRef.newBuilder()
                        .setTopic(name.getTopic())
                        .setPartition(name.getPartition());
        if (!name.getTopicId().isEmpty()) {
            ref.setTopicId(TopicIdTranslator.toModel(name.getTopicId()).toString());
        }
        return ref.build();
    }

    public static Optional<PartitionEntry> state(PartitionOutcome outcome) {
        return outcome.hasState()
                ? MetadataTranslator.toModel(
                                MetadataChange.newBuilder()
                                        .setPartition(outcome.getState())
                                        .build())
                        .map(change -> ((PartitionChanged) change).partition())
                : Optional.empty();
    }
}
