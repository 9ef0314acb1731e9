// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.TextTable;
import io.taffrail.client.admin.BrokerSummary;
import io.taffrail.client.admin.ClusterDescription;
import io.taffrail.model.cluster.FeatureLevel;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Tables that show the cluster to users. */
public final class ClusterTables {
    private ClusterTables() {}

    /** Writes the cluster and its brokers. */
    public static void write(ClusterDescription cluster, OutputStream out) throws IOException {
        String head =
                "cluster %s: topics %d, partitions %d, controllers %s, active %s, feature level %d%n%s%n"
                        .formatted(
                                cluster.clusterId(),
                                cluster.health().topicCount(),
                                cluster.health().partitionCount(),
                                cluster.controllerIds(),
                                cluster.activeControllerId().isPresent()
                                        ? cluster.activeControllerId().getAsInt()
                                        : "none",
                                cluster.featureLevel(),
                                upgrade(cluster));
        out.write(head.getBytes(UTF_8));
        TextTable table =
                new TextTable("BROKER", "STATE", "ADDRESS", "RACK", "NOTES", "SAFE TO REMOVE");
        for (BrokerSummary broker : cluster.brokers()) {
            table.row(
                    broker.brokerId(),
                    state(broker),
                    broker.address(),
                    broker.rack(),
                    String.join("; ", notes(broker)),
                    removal(broker));
        }
        table.writeTo(out);
    }

    /** Returns a line about a feature level that can follow, or an empty text if there is none. */
    private static String upgrade(ClusterDescription cluster) {
        if (cluster.featureLevel() < FeatureLevel.SERVED) {
            return "this version needs feature level %d. %s%n"
                    .formatted(FeatureLevel.SERVED, FeatureLevel.MIGRATION_STEPS);
        }
        if (cluster.maxFeatureLevel() > cluster.featureLevel()) {
            return ("all brokers support feature level %d: run 'taffrail cluster finalize' to complete"
                            + " the upgrade. No rollback is possible after that%n")
                    .formatted(cluster.maxFeatureLevel());
        }
        return cluster.featureLevel() < FeatureLevel.MAX
                ? "feature level %d is possible when all nodes are upgraded%n"
                        .formatted(FeatureLevel.MAX)
                : "";
    }

    static String removal(BrokerSummary broker) {
        if (broker.safeToRemove()) {
            return "yes";
        }
        return broker.removalObstacle().isEmpty()
                ? "unknown"
                : "no, because " + broker.removalObstacle();
    }

    /** Returns the state of a broker as a word for users. */
    public static String state(BrokerSummary broker) {
        return broker.state().name().toLowerCase(Locale.ROOT).replace('_', ' ');
    }

    /** Returns remarks about a broker, or an empty list if there are none. */
    public static List<String> notes(BrokerSummary broker) {
        List<String> notes = new ArrayList<>();
        if (broker.readOnly()) {
            notes.add("read-only: its disk is full");
        }
        if (broker.decommissioning()) {
            notes.add("being emptied");
        }
        return notes;
    }
}
