// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import com.google.protobuf.ByteString;
import io.taffrail.api.TopicIdTranslator;
import io.taffrail.api.internal.v1.AcceptLossCommand;
import io.taffrail.api.internal.v1.DecommissionBrokerCommand;
import io.taffrail.api.internal.v1.DrainBrokerCommand;
import io.taffrail.api.internal.v1.ElectLeadersCommand;
import io.taffrail.api.internal.v1.MoveCommand;
import io.taffrail.api.internal.v1.PartitionSelector;
import io.taffrail.api.internal.v1.ReassignPartitionsCommand;
import io.taffrail.api.v1.ReplicaAssignment;
import io.taffrail.controller.decide.MetadataCommand;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;

/**
 * Translates the controllers' commands that move replicas and leaderships to and from their
 * protobuf messages.
 */
final class MoveCommandTranslator {
    private MoveCommandTranslator() {}

    static MetadataCommand toModel(ReassignPartitionsCommand proto) {
        return new MetadataCommand.ReassignPartitions(
                proto.getMovesList().stream().map(MoveCommandTranslator::move).toList(),
                proto.hasThrottleBytesPerSecond()
                        ? OptionalLong.of(proto.getThrottleBytesPerSecond())
                        : OptionalLong.empty());
    }

    private static MetadataCommand.Move move(MoveCommand proto) {
        Optional<List<Integer>> target =
                proto.hasTarget()
                        ? Optional.of(proto.getTarget().getBrokerIdsList())
                        : Optional.empty();
        return new MetadataCommand.Move(selector(proto.getPartition()), target);
    }

    private static MetadataCommand.PartitionSelector selector(PartitionSelector proto) {
        ByteString id = proto.getTopicId();
        return new MetadataCommand.PartitionSelector(
                proto.getTopic(),
                id.isEmpty() ? Optional.empty() : Optional.of(TopicIdTranslator.toModel(id)),
                proto.getPartition());
    }

    static MetadataCommand toModel(ElectLeadersCommand proto) {
        return new MetadataCommand.ElectLeaders(
                proto.getUnclean(),
                proto.getPartitionsList().stream().map(MoveCommandTranslator::selector).toList(),
                proto.hasLeaderId() ? OptionalInt.of(proto.getLeaderId()) : OptionalInt.empty());
    }

    static MetadataCommand toModel(DecommissionBrokerCommand proto) {
        return new MetadataCommand.DecommissionBroker(
                proto.getBrokerId(),
                proto.getCancel(),
                proto.hasThrottleBytesPerSecond()
                        ? OptionalLong.of(proto.getThrottleBytesPerSecond())
                        : OptionalLong.empty());
    }

    static MetadataCommand toModel(DrainBrokerCommand proto) {
        return new MetadataCommand.DrainBroker(
                proto.getBrokerId(),
                proto.getMaxMoves(),
                proto.getGivenUpBrokerIdsList(),
                MeasuredSizesTranslator.toModel(proto.getSizesList(), proto.getDisksList()));
    }

    static MetadataCommand toModel(AcceptLossCommand proto) {
        return new MetadataCommand.AcceptLoss(
                proto.getPartitionsList().stream().map(MoveCommandTranslator::selector).toList());
    }

    static AcceptLossCommand toProto(MetadataCommand.AcceptLoss command) {
        AcceptLossCommand.Builder proto = AcceptLossCommand.newBuilder();
        command.partitions().forEach(selector -> proto.addPartitions(toProto(selector)));
        return proto.build();
    }

    static DrainBrokerCommand toProto(MetadataCommand.DrainBroker command) {
        return DrainBrokerCommand.newBuilder()
                .setBrokerId(command.brokerId())
                .setMaxMoves(command.maxMoves())
                .addAllGivenUpBrokerIds(command.givenUp())
                .addAllSizes(MeasuredSizesTranslator.topics(command.sizes()))
                .addAllDisks(MeasuredSizesTranslator.disks(command.sizes()))
                .build();
    }

    static DecommissionBrokerCommand toProto(MetadataCommand.DecommissionBroker command) {
        DecommissionBrokerCommand.Builder proto =
                DecommissionBrokerCommand.newBuilder()
                        .setBrokerId(command.brokerId())
                        .setCancel(command.cancel());
        command.throttle().ifPresent(proto::setThrottleBytesPerSecond);
        return proto.build();
    }

    static ReassignPartitionsCommand toProto(MetadataCommand.ReassignPartitions command) {
        ReassignPartitionsCommand.Builder proto = ReassignPartitionsCommand.newBuilder();
        for (MetadataCommand.Move move : command.moves()) {
            MoveCommand.Builder one =
                    MoveCommand.newBuilder().setPartition(toProto(move.partition()));
            move.target()
                    .ifPresent(ids ->
                            one.setTarget(ReplicaAssignment.newBuilder().addAllBrokerIds(ids)));
            proto.addMoves(one);
        }
        command.throttle().ifPresent(proto::setThrottleBytesPerSecond);
        return proto.build();
    }

    static ElectLeadersCommand toProto(MetadataCommand.ElectLeaders command) {
        ElectLeadersCommand.Builder proto =
                ElectLeadersCommand.newBuilder().setUnclean(command.unclean());
        command.partitions().forEach(selector -> proto.addPartitions(toProto(selector)));
        command.leader().ifPresent(proto::setLeaderId);
        return proto.build();
    }

    private static PartitionSelector toProto(MetadataCommand.PartitionSelector selector) {
        PartitionSelector.Builder proto =
                PartitionSelector.newBuilder()
                        .setTopic(selector.topic())
                        .setPartition(selector.partition());
        selector.topicId().map(TopicIdTranslator::toProto).ifPresent(proto::setTopicId);
        return proto.build();
    }
}
