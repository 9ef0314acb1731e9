// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.decide;

import io.taffrail.controller.decide.MetadataCommand.FinalizeFeatureLevel;
import io.taffrail.controller.decide.MetadataCommand.NodeSoftware;
import io.taffrail.model.LogError;
import io.taffrail.model.LogFailure;
import io.taffrail.model.cluster.BrokerEntry;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.model.cluster.MetadataImage;
import io.taffrail.model.tier.TierChange;
import io.taffrail.model.tier.TierId;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Decision on the cluster's feature level. It never falls, because older software could not read
 * what was written since.
 */
final class FeatureLevelDecision {
    /** Not {@code FeatureLevel.SERVED}: a replay must give this level after that one has risen. */
    static final int MIGRATED = 5;

    private FeatureLevelDecision() {}

    /**
     * Raises the level whatever versions the brokers have registered. They were stopped, and one
     * that is gone for good can be unregistered only once the others serve (P31).
     */
    static CommandResult migrate(DecisionBuilder draft) {
        if (!draft.supports(MIGRATED)) {
            migration(draft.image()).forEach(draft::add);
        }
        return draft.accept(new CommandReply.Done());
    }

    /** Returns the changes that bring an image from a lower level to the migrated one. */
    static List<MetadataChange> migration(MetadataImage image) {
        List<MetadataChange> changes = new ArrayList<>();
        changes.add(new MetadataChange.FeatureLevelChanged(MIGRATED));
        // Level 4 did not note which retired tiers it had emptied, so an operator may have put
        // their objects back. The note keeps such objects from being deleted again (S7).
        for (TierId retired : image.tiers().retired().keySet()) {
            changes.add(new MetadataChange.TierChanged(new TierChange.DeletionBegun(retired)));
        }
        return changes;
    }

    static CommandResult decide(DecisionBuilder draft, FinalizeFeatureLevel command) {
        int level = command.featureLevel();
        if (draft.supports(level)) {
            StoredRetention.storeInAll(draft); // a recovery may have raised the level without them
            return draft.accept(new CommandReply.Done());
        }
        SortedMap<Integer, NodeSoftware> older = older(draft, command);
        if (!older.isEmpty()) {
            return draft.refuse(
                    LogFailure.of(
                                    LogError.NODE_TOO_OLD,
                                    String.format(
                                            "these nodes do not support feature level %d: %s. Upgrade them,"
                                                    + " or remove them from the cluster",
                                            level,
                                            older.values().stream()
                                                    .map(FeatureLevelDecision::text)
                                                    .collect(Collectors.joining(", "))))
                            .withIds("node_ids", older.keySet()));
        }
        draft.add(new MetadataChange.FeatureLevelChanged(level));
        StoredRetention.storeInAll(draft);
        return draft.accept(new CommandReply.Done());
    }

    /** Returns the nodes that do not support the new level, by node id. */
    private static SortedMap<Integer, NodeSoftware> older(
            DecisionBuilder draft, FinalizeFeatureLevel command) {
        SortedMap<Integer, NodeSoftware> older = new TreeMap<>();
        for (NodeSoftware controller : command.controllers()) {
            if (controller.maxFeatureLevel() < command.featureLevel()) {
                older.put(controller.nodeId(), controller);
            }
        }
        for (BrokerEntry broker : draft.image().brokers()) {
            if (broker.maxFeatureLevel() < command.featureLevel()) {
                older.put(
                        broker.brokerId(),
                        new NodeSoftware(
                                broker.brokerId(),
                                broker.maxFeatureLevel(),
                                broker.softwareVersion()));
            }
        }
        return older;
    }

    private static String text(NodeSoftware node) {
        return String.format(
                "node %d (version %s, feature level %d)",
                node.nodeId(),
                node.version().isEmpty() ? "unknown" : node.version(),
                node.maxFeatureLevel());
    }
}
