// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.api.AccessTranslator;
import io.taffrail.api.internal.v1.AllocateProducerIdsCommand;
import io.taffrail.api.internal.v1.ControllerCommand;
import io.taffrail.api.internal.v1.ControllerCommand.CommandCase;
import io.taffrail.api.internal.v1.EndMoveThrottleCommand;
import io.taffrail.api.internal.v1.FinalizeFeatureLevelCommand;
import io.taffrail.api.internal.v1.MigrateCommand;
import io.taffrail.api.internal.v1.NodeSoftware;
import io.taffrail.api.internal.v1.ProveMajorityCommand;
import io.taffrail.api.internal.v1.ReplaceDiskCommand;
import io.taffrail.api.internal.v1.UnregisterBrokerCommand;
import io.taffrail.controller.decide.MetadataCommand;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * Table of all commands, with the message of each in an entry of the controllers' log. {@code
 * CommandTableTest} compares it with {@link MetadataCommand} and {@link ControllerCommand}.
 * Thread-safe.
 */
final class CommandTable {
    /** Codec of one command. */
    record Row<C extends MetadataCommand>(
            Class<C> command,
            CommandCase field,
            BiConsumer<ControllerCommand.Builder, C> writer,
            Function<ControllerCommand, MetadataCommand> reader) {
        void write(MetadataCommand value, ControllerCommand.Builder entry) {
            writer.accept(entry, command.cast(value));
        }
    }

    private static final List<Row<?>> ROWS = new ArrayList<>();

    static {
        add(
                MetadataCommand.RegisterBroker.class,
                CommandCase.REGISTER_BROKER,
                (entry, command) ->
                        entry.setRegisterBroker(BrokerCommandTranslator.toProto(command)),
                entry -> BrokerCommandTranslator.toModel(entry.getRegisterBroker()));
        add(
                MetadataCommand.FenceBroker.class,
                CommandCase.FENCE_BROKER,
                (entry, command) -> entry.setFenceBroker(BrokerCommandTranslator.toProto(command)),
                entry -> BrokerCommandTranslator.toModel(entry.getFenceBroker()));
        add(
                MetadataCommand.UnfenceBroker.class,
                CommandCase.UNFENCE_BROKER,
                (entry, command) ->
                        entry.setUnfenceBroker(BrokerCommandTranslator.toProto(command)),
                entry -> BrokerCommandTranslator.toModel(entry.getUnfenceBroker()));
        add(
                MetadataCommand.BeginControlledShutdown.class,
                CommandCase.BEGIN_CONTROLLED_SHUTDOWN,
                (entry, command) ->
                        entry.setBeginControlledShutdown(BrokerCommandTranslator.toProto(command)),
                entry -> BrokerCommandTranslator.toModel(entry.getBeginControlledShutdown()));
        add(
                MetadataCommand.UnregisterBroker.class,
                CommandCase.UNREGISTER_BROKER,
                (entry, command) ->
                        entry.setUnregisterBroker(
                                UnregisterBrokerCommand.newBuilder()
                                        .setBrokerId(command.brokerId())),
                entry ->
                        new MetadataCommand.UnregisterBroker(
                                entry.getUnregisterBroker().getBrokerId()));
        add(
                MetadataCommand.ChangeBrokerState.class,
                CommandCase.CHANGE_BROKER_STATE,
                (entry, command) ->
                        entry.setChangeBrokerState(BrokerCommandTranslator.toProto(command)),
                entry -> BrokerCommandTranslator.toModel(entry.getChangeBrokerState()));
        add(
                MetadataCommand.CreateTopic.class,
                CommandCase.CREATE_TOPIC,
                (entry, command) -> entry.setCreateTopic(TopicCommandTranslator.toProto(command)),
                entry -> TopicCommandTranslator.toModel(entry.getCreateTopic()));
        add(
                MetadataCommand.DeleteTopic.class,
                CommandCase.DELETE_TOPIC,
                (entry, command) -> entry.setDeleteTopic(TopicCommandTranslator.toProto(command)),
                entry -> TopicCommandTranslator.toModel(entry.getDeleteTopic()));
        add(
                MetadataCommand.CreatePartitions.class,
                CommandCase.CREATE_PARTITIONS,
                (entry, command) ->
                        entry.setCreatePartitions(TopicCommandTranslator.toProto(command)),
                entry -> TopicCommandTranslator.toModel(entry.getCreatePartitions()));
        add(
                MetadataCommand.AlterConfig.class,
                CommandCase.ALTER_CONFIG,
                (entry, command) -> entry.setAlterConfig(TopicCommandTranslator.toProto(command)),
                entry -> TopicCommandTranslator.toModel(entry.getAlterConfig()));
        add(
                MetadataCommand.AlterPartition.class,
                CommandCase.ALTER_PARTITION,
                (entry, command) ->
                        entry.setAlterPartition(PartitionCommandTranslator.toProto(command)),
                entry -> PartitionCommandTranslator.toModel(entry.getAlterPartition()));
        add(
                MetadataCommand.ReportReplica.class,
                CommandCase.REPORT_REPLICA,
                (entry, command) ->
                        entry.setReportReplica(PartitionCommandTranslator.toProto(command)),
                entry -> PartitionCommandTranslator.toModel(entry.getReportReplica()));
        add(
                MetadataCommand.AllocateProducerIds.class,
                CommandCase.ALLOCATE_PRODUCER_IDS,
                (entry, command) ->
                        entry.setAllocateProducerIds(
                                AllocateProducerIdsCommand.newBuilder().setCount(command.count())),
                entry ->
                        new MetadataCommand.AllocateProducerIds(
                                entry.getAllocateProducerIds().getCount()));
        add(
                MetadataCommand.AdoptTopicDefaults.class,
                CommandCase.ADOPT_TOPIC_DEFAULTS,
                (entry, command) ->
                        entry.setAdoptTopicDefaults(TopicCommandTranslator.toProto(command)),
                entry ->
                        MetadataCommand.AdoptTopicDefaults.of(
                                entry.getAdoptTopicDefaults().getConfigsMap()));
        add(
                MetadataCommand.ProveMajority.class,
                CommandCase.PROVE_MAJORITY,
                (entry, command) -> entry.setProveMajority(ProveMajorityCommand.newBuilder()),
                entry -> new MetadataCommand.ProveMajority());
        add(
                MetadataCommand.ReassignPartitions.class,
                CommandCase.REASSIGN_PARTITIONS,
                (entry, command) ->
                        entry.setReassignPartitions(MoveCommandTranslator.toProto(command)),
                entry -> MoveCommandTranslator.toModel(entry.getReassignPartitions()));
        add(
                MetadataCommand.ElectLeaders.class,
                CommandCase.ELECT_LEADERS,
                (entry, command) -> entry.setElectLeaders(MoveCommandTranslator.toProto(command)),
                entry -> MoveCommandTranslator.toModel(entry.getElectLeaders()));
        add(
                MetadataCommand.AcceptLoss.class,
                CommandCase.ACCEPT_LOSS,
                (entry, command) -> entry.setAcceptLoss(MoveCommandTranslator.toProto(command)),
                entry -> MoveCommandTranslator.toModel(entry.getAcceptLoss()));
        add(
                MetadataCommand.DecommissionBroker.class,
                CommandCase.DECOMMISSION_BROKER,
                (entry, command) ->
                        entry.setDecommissionBroker(MoveCommandTranslator.toProto(command)),
                entry -> MoveCommandTranslator.toModel(entry.getDecommissionBroker()));
        add(
                MetadataCommand.DrainBroker.class,
                CommandCase.DRAIN_BROKER,
                (entry, command) -> entry.setDrainBroker(MoveCommandTranslator.toProto(command)),
                entry -> MoveCommandTranslator.toModel(entry.getDrainBroker()));
        add(
                MetadataCommand.ReplaceDisk.class,
                CommandCase.REPLACE_DISK,
                (entry, command) ->
                        entry.setReplaceDisk(
                                ReplaceDiskCommand.newBuilder().setBrokerId(command.brokerId())),
                entry -> new MetadataCommand.ReplaceDisk(entry.getReplaceDisk().getBrokerId()));
        add(
                MetadataCommand.EndMoveThrottle.class,
                CommandCase.END_MOVE_THROTTLE,
                (entry, command) -> entry.setEndMoveThrottle(EndMoveThrottleCommand.newBuilder()),
                entry -> new MetadataCommand.EndMoveThrottle());
        add(
                MetadataCommand.GrowTopics.class,
                CommandCase.GROW_TOPICS,
                (entry, command) -> entry.getGrowTopicsBuilder().setMaxMoves(command.maxMoves()),
                entry -> new MetadataCommand.GrowTopics(entry.getGrowTopics().getMaxMoves()));
        add(
                MetadataCommand.FinalizeFeatureLevel.class,
                CommandCase.FINALIZE_FEATURE_LEVEL,
                (entry, command) -> entry.setFinalizeFeatureLevel(toProto(command)),
                entry -> toModel(entry.getFinalizeFeatureLevel()));
        add(
                MetadataCommand.Migrate.class,
                CommandCase.MIGRATE,
                (entry, command) -> entry.setMigrate(MigrateCommand.newBuilder()),
                entry -> new MetadataCommand.Migrate());
        add(
                MetadataCommand.AlterAccess.class,
                CommandCase.ALTER_ACCESS,
                (entry, command) ->
                        entry.setAlterAccess(AccessTranslator.toProto(command.change())),
                entry ->
                        new MetadataCommand.AlterAccess(
                                AccessTranslator.toModel(entry.getAlterAccess())));
        add(
                MetadataCommand.ChangeTiers.class,
                CommandCase.TIER,
                (entry, command) -> entry.setTier(TierCommandTranslator.toProto(command.request())),
                entry -> TierCommandTranslator.toModel(entry.getTier()));
    }

    private CommandTable() {}

    private static <C extends MetadataCommand> void add(
            Class<C> command,
            CommandCase field,
            BiConsumer<ControllerCommand.Builder, C> writer,
            Function<ControllerCommand, MetadataCommand> reader) {
        ROWS.add(new Row<>(command, field, writer, reader));
    }

    static List<Row<?>> rows() {
        return List.copyOf(ROWS);
    }

    static Row<?> of(MetadataCommand command) {
        return ROWS.stream()
                .filter(row -> row.command().isInstance(command))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Returns the row of an entry's command, or empty if this version does not know the command.
     */
    static Optional<Row<?>> of(ControllerCommand entry) {

        return ROWS.stream().filter(row -> row.field() == entry.getCommandCase()).findFirst();
    }

    private static FinalizeFeatureLevelCommand toProto(
            MetadataCommand.FinalizeFeatureLevel command) {
        FinalizeFeatureLevelCommand.Builder proto =
                FinalizeFeatureLevelCommand.newBuilder().setFeatureLevel(command.featureLevel());
        for (MetadataCommand.NodeSoftware controller : command.controllers()) {
            proto.addControllers(
                    NodeSoftware.newBuilder()
                            .setNodeId(controller.nodeId())
                            .setMaxFeatureLevel(controller.maxFeatureLevel())
                            .setVersion(controller.version()));
        }
        return proto.build();
    }

    private static MetadataCommand toModel(FinalizeFeatureLevelCommand proto) {
        return new MetadataCommand.FinalizeFeatureLevel(
                proto.getFeatureLevel(),
                proto.getControllersList().stream()
                        .map(controller ->
                                new MetadataCommand.NodeSoftware(
                                        controller.getNodeId(),
                                        controller.getMaxFeatureLevel(),
                                        controller.getVersion()))
                        .toList());
    }
}
