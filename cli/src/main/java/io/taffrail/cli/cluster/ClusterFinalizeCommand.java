// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Streams;
import io.taffrail.cli.SupportedClusterCheck;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.Admin;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.FinalizedLevel;
import io.taffrail.client.control.AdminReply;
import io.taffrail.model.cluster.FeatureLevel;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code taffrail cluster finalize}. */
@Command(
        name = "finalize",
        description = {
            "Complete an upgrade: use the features of the new version.",
            "Run this command when all nodes run the new version and you are sure that you will not"
                    + " go back. Nodes of the older version cannot start in this cluster"
                    + " afterwards. The command fails while a node runs the older version."
        })
final class ClusterFinalizeCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Option(names = "--dry-run", description = "Check whether it is possible, but change nothing.")
    private boolean dryRun;

    ClusterFinalizeCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        AdminReply<FinalizedLevel> level =
                connection.ask(admin -> admin.controllers().finalizeFeatureLevel(dryRun));
        if (!level.value().raised() && level.value().featureLevel() < FeatureLevel.MAX) {
            requireNoNewerBroker(level.value().featureLevel());
        }
        if (output.json()) {
            ProtoJson.print(streams.out(), level);
        }
        streams.err().println(text(level.value()));
        return ExitCode.OK;
    }

    /** Fails before and during an upgrade, where nodes of an older version report a success. */
    private void requireNoNewerBroker(int level) throws CommandFailedException {
        List<Integer> older = new ArrayList<>();
        boolean hasNewer = false;
        try (TaffrailClient client = connection.open()) {
            Admin admin = client.admin();
            for (var broker : SupportedClusterCheck.describe(admin).brokers()) {
                int id = broker.brokerId();
                if (TaffrailClient.await(admin.describeBroker(id)).maxFeatureLevel() > level) {
                    hasNewer = true;
                } else {
                    older.add(id);
                }
            }
        }
        if (hasNewer) {
            throw new CommandFailedException(
                    ("the active controller runs an older version of Taffrail, as do the brokers %s."
                                    + " They support only feature level %d. Upgrade all nodes first")
                            .formatted(older, level));
        }
    }

    private String text(FinalizedLevel level) {
        if (!level.raised()) {
            return "nothing to do: the cluster is at feature level " + level.featureLevel();
        }
        return dryRun
                ? "dry run: all nodes support feature level " + level.featureLevel()
                : "the cluster is now at feature level " + level.featureLevel();
    }
}
