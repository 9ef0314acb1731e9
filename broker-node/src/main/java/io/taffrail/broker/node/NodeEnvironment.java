// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.taffrail.broker.backups.take.BackupPlan;
import io.taffrail.broker.coordinator.decide.CoordinatorRules;
import io.taffrail.broker.replication.decide.ReplicaStateFactory;
import io.taffrail.broker.replication.tier.TieredPartitionDecisions;
import io.taffrail.broker.state.directory.HostMachine;
import io.taffrail.broker.state.metadata.MetadataImageRule;
import io.taffrail.broker.transport.peer.ChannelFactory;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.broker.transport.stream.ServingPath;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.model.Clock;
import io.taffrail.tier.store.ObjectStore;
import io.taffrail.tier.store.StoreSettings;
import java.util.function.Function;

/**
 * Holds the parts of a node that simulations replace: its disk, clock, network and object store,
 * and the rules by which it decides. A real node uses {@link #LOCAL}.
 *
 * @param files file system of the data directory; Raft does not use it
 * @param machine locks directories, and knows whether the kernel was restarted
 * @param connections opens connections to other nodes
 * @param servingPath way in which entries of the log reach the network
 * @param rules rules that leaders and followers apply
 * @param tiers decisions about tiered partitions
 * @param backups decisions about recovery points
 * @param images decides which metadata images a broker accepts
 * @param groups rules that coordinators of consumer groups apply
 * @param stores opens the object store
 */
public record NodeEnvironment(
        FileSystem files,
        HostMachine machine,
        Clock clock,
        ChannelFactory connections,
        ServingPath servingPath,
        ReplicaStateFactory rules,
        TieredPartitionDecisions tiers,
        BackupPlan backups,
        MetadataImageRule images,
        CoordinatorRules groups,
        Function<StoreSettings, ObjectStore> stores) {
    /** Environment of a real node on this machine. */
    public static final NodeEnvironment LOCAL =
            new NodeEnvironment(
                    new NioFileSystem(),
                    HostMachine.LOCAL,
                    Clock.SYSTEM,
                    new NettyChannelFactory());

    /** Creates an environment with a real network. */
    public NodeEnvironment(
            FileSystem files, HostMachine machine, Clock clock, ChannelFactory connections) {
        this(
                files,
                machine,
                clock,
                connections,
                ServingPath.INJECTED,
                ReplicaStateFactory.PROTOCOL,
                new TieredPartitionDecisions(),
                new BackupPlan(),
                MetadataImageRule.PROTOCOL,
                CoordinatorRules.PROTOCOL,
                settings -> settings.open(files));
    }

    NodeEnvironment withConnections(ChannelFactory other) {
        return new NodeEnvironment(
                files,
                machine,
                clock,
                other,
                servingPath,
                rules,
                tiers,
                backups,
                images,
                groups,
                stores);
    }
}
