// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.ratis;

import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.decide.TierRequest;
import io.taffrail.model.HostPort;
import io.taffrail.model.OffsetAndEpoch;
import io.taffrail.model.TopicId;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Operation;
import io.taffrail.model.access.Quota;
import io.taffrail.model.access.ResourceKind;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.cluster.ReplicaFault;
import io.taffrail.model.tier.ManifestPointer;
import io.taffrail.model.tier.ObjectName;
import io.taffrail.model.tier.TierCommit;
import io.taffrail.model.tier.TierId;
import io.taffrail.model.tier.TierState;
import io.taffrail.model.tier.TopicTier;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/**
 * Commands whose bytes are in {@code commands.txt}, in the same order. Each field has a value of
 * its own in one sample. A second sample omits what is optional.
 */
final class SampleCommands {
    private static final TopicId ID = new TopicId(0x11, 0x12);
    private static final DirectoryId DISK = new DirectoryId(new UUID(0x21, 0x22));
    private static final DirectoryId OTHER_DISK = new DirectoryId(new UUID(0x31, 0x32));
    private static final UUID PROCESS = new UUID(0x41, 0x42);
    private static final OptionalLong NONE = OptionalLong.empty();
    private static final NamePattern PRINCIPAL = new NamePattern("token:app-", true);
    private static final SortedMap<String, String> CONFIGS =
            new TreeMap<>(Map.of("retention.ms", "60000", "flush", "commit"));
    private static final List<List<Integer>> ASSIGNMENTS = List.of(List.of(2, 1), List.of(1, 3));
    private static final MetadataCommand.PartitionSelector BY_ID =
            new MetadataCommand.PartitionSelector("orders", Optional.of(ID), 4);
    private static final TierId TIER = new TierId(new UUID(5, 6));
    private static final ManifestPointer UPLOADED =
            new ManifestPointer(
                    new ObjectName(TIER, 2, 6), -7, 9, 1, new OffsetAndEpoch(11, 2), 1_000);
    private static final MetadataCommand.PartitionSelector BY_NAME =
            new MetadataCommand.PartitionSelector("orders", Optional.empty(), 5);

    static final List<MetadataCommand> ALL =
            List.of(
                    new MetadataCommand.RegisterBroker(
                            7,
                            PROCESS,
                            List.of(new Endpoint(Endpoint.Kind.API, new HostPort("node-7", 9650))),
                            Optional.of("rack-a"),
                            List.of(
                                    new MetadataCommand.DirectoryClaim(
                                            DISK, OptionalLong.of(8), OptionalLong.of(9), true)),
                            1,
                            2,
                            "1.2.3",
                            true,
                            OptionalLong.of(0)),
                    new MetadataCommand.RegisterBroker(
                            7,
                            PROCESS,
                            List.of(),
                            Optional.empty(),
                            List.of(new MetadataCommand.DirectoryClaim(DISK, NONE, NONE, false)),
                            1,
                            1,
                            "",
                            false,
                            NONE),
                    new MetadataCommand.FenceBroker(7, 8, 9),
                    new MetadataCommand.UnfenceBroker(7, 8, 9),
                    new MetadataCommand.BeginControlledShutdown(7, 8),
                    new MetadataCommand.UnregisterBroker(7),
                    new MetadataCommand.UnregisterBroker(0),
                    new MetadataCommand.DecommissionBroker(7, true, OptionalLong.of(0)),
                    new MetadataCommand.DecommissionBroker(7, false, NONE),
                    new MetadataCommand.DrainBroker(7, 50),
                    new MetadataCommand.ReplaceDisk(7),
                    new MetadataCommand.ChangeBrokerState(
                            7,
                            8,
                            true,
                            new TreeSet<>(List.of(DISK)),
                            new TreeSet<>(List.of(OTHER_DISK))),
                    new MetadataCommand.CreateTopic(ID, "orders", 6, 3, CONFIGS, ASSIGNMENTS),
                    new MetadataCommand.DeleteTopic("orders", Optional.of(ID)),
                    new MetadataCommand.DeleteTopic("orders", Optional.empty()),
                    new MetadataCommand.CreatePartitions("orders", Optional.of(ID), 8, ASSIGNMENTS),
                    new MetadataCommand.CreatePartitions("orders", Optional.empty(), 8, List.of()),
                    new MetadataCommand.AlterConfig(
                            "orders", Optional.of(ID), CONFIGS, new TreeSet<>(List.of("b", "a"))),
                    new MetadataCommand.AlterConfig(
                            "orders", Optional.empty(), new TreeMap<>(), new TreeSet<>()),
                    new MetadataCommand.ReassignPartitions(
                            List.of(
                                    new MetadataCommand.Move(BY_ID, Optional.of(List.of(3, 2))),
                                    new MetadataCommand.Move(BY_NAME, Optional.empty())),
                            OptionalLong.of(1_000)),
                    new MetadataCommand.ReassignPartitions(
                            List.of(new MetadataCommand.Move(BY_NAME, Optional.of(List.of()))),
                            NONE),
                    new MetadataCommand.EndMoveThrottle(),
                    new MetadataCommand.GrowTopics(50),
                    new MetadataCommand.ElectLeaders(
                            true, List.of(BY_ID, BY_NAME), OptionalInt.of(0)),
                    new MetadataCommand.ElectLeaders(false, List.of(), OptionalInt.empty()),
                    new MetadataCommand.AcceptLoss(List.of(BY_NAME)),
                    new MetadataCommand.ChangeTiers(new TierRequest.AdoptStore(TIER.value())),
                    new MetadataCommand.ChangeTiers(new TierRequest.Forget(TIER)),
                    new MetadataCommand.ChangeTiers(new TierRequest.TakeOver(ID)),
                    new MetadataCommand.ChangeTiers(
                            new TierRequest.Commit(
                                    List.of(
                                            new TierCommit(
                                                    ID,
                                                    1,
                                                    TIER,
                                                    2,
                                                    3,
                                                    4,
                                                    Optional.of(new ObjectName(TIER, 1, 5)),
                                                    Optional.of(UPLOADED)),
                                            new TierCommit(
                                                    ID,
                                                    0,
                                                    TIER,
                                                    0,
                                                    0,
                                                    0,
                                                    Optional.empty(),
                                                    Optional.empty())))),
                    new MetadataCommand.ChangeTiers(
                            new TierRequest.Restore(
                                    "orders",
                                    TopicTier.fresh(ID, new TierId(new UUID(7, 8)))
                                            .succeededBy(TIER, 2, true, Optional.of(TIER)),
                                    new TreeMap<>(Map.of("remote.storage.enable", "true")),
                                    3,
                                    0,
                                    Optional.empty(),
                                    List.of(
                                            new TierState(3, 9, Optional.of(UPLOADED), false),
                                            TierState.NONE))),
                    new MetadataCommand.AlterPartition(
                            7,
                            8,
                            List.of(
                                    new MetadataCommand.Proposal(
                                            ID,
                                            4,
                                            5,
                                            6,
                                            List.of(new MetadataCommand.IsrMember(2, 3)),
                                            true)),
                            new TreeSet<>(List.of(9, 1))),
                    new MetadataCommand.ReportReplica(
                            ID,
                            4,
                            5,
                            7,
                            8,
                            ReplicaFault.SUSPECT,
                            new MetadataCommand.SuspectLog(OptionalInt.of(0), 99)),
                    new MetadataCommand.ReportReplica(
                            ID,
                            4,
                            5,
                            7,
                            8,
                            ReplicaFault.NONE,
                            new MetadataCommand.SuspectLog(OptionalInt.empty(), 0)),
                    new MetadataCommand.AllocateProducerIds(1_000),
                    MetadataCommand.AdoptTopicDefaults.of(CONFIGS),
                    new MetadataCommand.FinalizeFeatureLevel(
                            2, List.of(new MetadataCommand.NodeSoftware(7, 3, "1.2.3"))),
                    new MetadataCommand.Migrate(),
                    new MetadataCommand.ProveMajority(),
                    new MetadataCommand.AlterAccess(
                            new AccessChange(
                                    List.of(rule(Operation.READ)),
                                    List.of(rule(Operation.WRITE)),
                                    List.of(new Quota(PRINCIPAL, 1, 2, 3)))));

    private SampleCommands() {}

    private static AccessRule rule(Operation operation) {
        return new AccessRule(
                PRINCIPAL, operation, ResourceKind.TOPIC, new NamePattern("orders", false));
    }
}
