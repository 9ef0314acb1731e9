// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.coordinator;

import io.taffrail.api.PositionTranslator;
import io.taffrail.api.internal.v1.StoredPending;
import io.taffrail.api.internal.v1.StoredPendingPosition;
import io.taffrail.api.internal.v1.StoredStage;
import io.taffrail.broker.coordinator.state.PartitionId;
import io.taffrail.broker.coordinator.state.Pending;
import io.taffrail.broker.coordinator.state.Progress;
import io.taffrail.broker.coordinator.state.Stage;
import io.taffrail.broker.transactions.parts.ShareTranslator;
import io.taffrail.model.TopicId;
import java.util.Optional;
import java.util.stream.Stream;

/** Values in {@link GroupRecords} for staged writers. */
final class StagedRecords {
    private StagedRecords() {}

    static StoredStage stored(Stage stage) {
        StoredStage.Builder stored =
                StoredStage.newBuilder()
                        .setNumber(stage.number())
                        .setCommitted(stage.committed())
                        .setEnding(stage.isEnding())
                        .setBeginTimeMs(stage.beginTimeMs());
        for (Stage.Participant each : stage.participants()) {
            if (each instanceof Stage.InPartition in) {
                stored.addPartitions(ShareTranslator.toProto(in.partition()));
            } else {
                stored.addGroupIds(((Stage.InGroup) each).groupId());
            }
        }
        return stored.build();
    }

    static Stage stage(StoredStage stored) {
        return new Stage(
                stored.getNumber(),
                stored.getCommitted(),
                stored.getEnding(),
                stored.getBeginTimeMs(),
                Stream.<Stage.Participant>concat(
                                stored.getPartitionsList().stream()
                                        .map(share ->
                                                new Stage.InPartition(
                                                        ShareTranslator.toModel(share)
                                                                .partition())),
                                stored.getGroupIdsList().stream().map(Stage.InGroup::new))
                        .toList());
    }

    static StoredPending stored(Pending pending) {
        StoredPending.Builder stored = StoredPending.newBuilder().setGrant(pending.grant());
        for (Progress each : pending.positions()) {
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

    static Pending pending(StoredPending stored) {
        return new Pending(
                stored.getGrant(),
                stored.getPositionsList().stream()
                        .map(each ->
                                new Progress(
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
