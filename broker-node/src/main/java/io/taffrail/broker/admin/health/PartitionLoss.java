// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.admin.health;

import io.taffrail.api.LossTranslator;
import io.taffrail.api.v1.LossCause;
import io.taffrail.api.v1.PartitionRef;
import io.taffrail.model.TopicId;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.cluster.PartitionEntry;
import io.taffrail.model.cluster.PossibleLoss;
import io.taffrail.model.cluster.TopicImage;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Partition that may lack acknowledged records, as the metadata shows it (I10).
 *
 * @param uploadedEndOffset offset below which the object store has the records, or 0
 */
public record PartitionLoss(
        String topic, PartitionEntry entry, LossCause cause, long uploadedEndOffset) {
    /** Returns all such partitions, by topic and number. */
    public static List<PartitionLoss> in(MetadataImage image) {
        List<PartitionLoss> found = new ArrayList<>();
        for (TopicId id : image.topicIdsByName().values()) {
            TopicImage topic = image.topic(id).orElseThrow();
            for (PartitionEntry entry : topic.partitions()) {
                causeIn(entry)
                        .ifPresent(cause ->
                                found.add(
                                        new PartitionLoss(
                                                topic.topic().name(),
                                                entry,
                                                cause,
                                                image.tiers()
                                                        .stateOf(id, entry.partition())
                                                        .uploadedEndOffset())));
            }
        }
        return found;
    }

    private static Optional<LossCause> causeIn(PartitionEntry entry) {
        if (entry.hasDamagedLeader()) {
            return Optional.of(LossCause.LOSS_CAUSE_DAMAGED_LOG);
        }
        if (entry.lacksCompleteReplica()) {
            return Optional.of(LossCause.LOSS_CAUSE_NO_COMPLETE_REPLICA);
        }
        return entry.loss().map(loss -> LossTranslator.toProto(loss.cause()));
    }

    /** Returns false for a torn tail, which any power failure can leave. */
    public boolean needsOperator() {
        return cause != LossCause.LOSS_CAUSE_TORN_TAIL;
    }

    /** Returns whether the partition has no sound leader from which faulty replicas could copy. */
    public boolean blocksRepair() {
        return entry.hasDamagedLeader() || entry.lacksCompleteReplica();
    }

    /** Returns the first offset that may be lost, if the metadata has it. */
    public OptionalLong fromOffset() {
        if (entry.hasLostAllLogs()) {
            return OptionalLong.of(uploadedEndOffset);
        }
        return entry.loss()
                .filter(mark -> !blocksRepair() || mark.cause() != PossibleLoss.Cause.TORN_TAIL)
                .map(PossibleLoss::fromOffset)
                .orElse(OptionalLong.empty());
    }

    public PartitionRef ref() {
        return PartitionRef.newBuilder()
                .setTopic(topic)
                .setTopicId(entry.topicId().toString())
                .setPartition(entry.partition())
                .build();
    }
}
