// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.requests;

import io.taffrail.api.MetadataTranslator;
import io.taffrail.api.internal.v1.AdministerResponse;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.TopicEntry;
import io.taffrail.model.tier.TierChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Changes that the active controller made for a request, or would make with {@code validate_only}.
 * Responses are built from them instead of from the image: the image lacks validated changes, and
 * may already have later ones.
 *
 * @param topic created or changed topic
 * @param deleted id of the deleted topic
 * @param partitions created or changed partitions, in order
 * @param broker changed broker
 * @param tierId tier that the topic has got, or an empty text
 */
public record ChangeResult(
        Optional<TopicEntry> topic,
        Optional<TopicId> deleted,
        List<PartitionEntry> partitions,
        Optional<BrokerEntry> broker,
        String tierId) {
    public ChangeResult {
        partitions = List.copyOf(partitions);
    }

    public static ChangeResult of(AdministerResponse response) {
        Optional<TopicEntry> topic = Optional.empty();
        Optional<TopicId> deleted = Optional.empty();
        List<PartitionEntry> partitions = new ArrayList<>();
        Optional<BrokerEntry> broker = Optional.empty();
        String tierId = "";
        for (MetadataChange change : MetadataTranslator.toModels(response.getChangesList())) {
            if (change instanceof MetadataChange.TopicChanged changed) {
                topic = Optional.of(changed.topic());
            } else if (change instanceof MetadataChange.TopicDeleted end) {
                deleted = Optional.of(end.topicId());
            } else if (change instanceof MetadataChange.PartitionChanged changed) {
                partitions.add(changed.partition());
            } else if (change instanceof MetadataChange.BrokerChanged changed) {
                broker = Optional.of(changed.broker());
            } else if (change instanceof MetadataChange.TierChanged changed
                    && changed.change() instanceof TierChange.TopicPlaced placed) {
                tierId = placed.tier().tierId().toString();
            }
        }
        return new ChangeResult(topic, deleted, partitions, broker, tierId);
    }
}
