// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.PositionTranslator;
import io.taffrail.api.internal.v1.StoredPending;
import io.taffrail.api.internal.v1.StoredPendingPosition;
import io.taffrail.api.internal.v1.StoredStage;
import io.taffrail.broker.coordinator.state.GroupPartitionPosition;
import io.taffrail.broker.coordinator.state.KafkaTransaction;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.PendingOffsets;
import io.taffrail.broker.transactions.parts.TransactionPartTranslator;
import io.taffrail.model.TopicId;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Converts the state of Kafka transactions, and the offset commits that wait for them, to and from
 * the values that {@link GroupRecords} stores in {@code __groups}.
 */
final class KafkaTransactionRecords {
    private KafkaTransactionRecords() {}

    static StoredStage stored(KafkaTransaction stage) {
        StoredStage.Builder stored =
                StoredStage.newBuilder()
                        .setNumber(stage.number())
                        .setCommitted(stage.committed())
                        .setEnding(stage.isEnding())
                        .setBeginTimeMs(stage.beginTimeMs());
        for (KafkaTransaction.Participant each : stage.participants()) {
            if (each instanceof KafkaTransaction.InPartition in) {
                stored.addPartitions(TransactionPartTranslator.toProto(in.partition()));
            } else {
                stored.addGroupIds(((KafkaTransaction.InGroup) each).groupId());
            }
        }
        return stored.build();
    }

    static KafkaTransaction stage(StoredStage stored) {
        return new KafkaTransaction(
                stored.getNumber(),
                stored.getCommitted(),
                stored.getEnding(),
                stored.getBeginTimeMs(),
                Stream.<KafkaTransaction.Participant>concat(
                                stored.getPartitionsList().stream()
                                        .map(share ->
                                                new KafkaTransaction.InPartition(
                                                        TransactionPartTranslator.toModel(share)
                                                                .partition())),
                                stored.getGroupIdsList().stream()
                                        .map(KafkaTransaction.InGroup::new))
                        .toList());
    }

    static StoredPending stored(PendingOffsets pending) {
        StoredPending.Builder stored = StoredPending.newBuilder().setGrant(pending.grant());
        for (GroupPartitionPosition each : pending.positions()) {
            StoredPendingPosition.Builder position =
                    stored.addPositionsBuilder()
                            .setTopicId(each.partition().topicId().toString())
                            .setPartition(each.partition().partition())
                            .setPosition(PositionTranslator.toProto(each.position()))
                            .setMetadata(each.metadata())
                            .setGrant(each.grant());
            each.verbatim().map(PositionTranslator::toProto).ifPresent(position::setVerbatim);
        }
        return stored.build();
    }

    static PendingOffsets pending(StoredPending stored) {
        return new PendingOffsets(
                stored.getGrant(),
                stored.getPositionsList().stream()
                        .map(each ->
                                new GroupPartitionPosition(
                                        "",
                                        new PartitionId(
                                                TopicId.parse(each.getTopicId()),
                                                each.getPartition()),
                                        each.getGrant(),
                                        PositionTranslator.toModel(each.getPosition()),
                                        each.getMetadata(),
                                        each.hasVerbatim()
                                                ? Optional.of(
                                                        PositionTranslator.toModel(
                                                                each.getVerbatim()))
                                                : Optional.empty()))
                        .toList());
    }
}
