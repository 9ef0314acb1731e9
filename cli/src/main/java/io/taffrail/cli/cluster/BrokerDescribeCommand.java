// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.taffrail.cli.CliClientFactory;
import io.taffrail.cli.CommandFailedException;
import io.taffrail.cli.IdOption;
import io.taffrail.cli.OutputOption;
import io.taffrail.cli.Plural;
import io.taffrail.cli.Streams;
import io.taffrail.cli.TextTable;
import io.taffrail.cli.json.ProtoJson;
import io.taffrail.client.admin.BrokerDescription;
import io.taffrail.client.admin.BrokerEndpoint;
import io.taffrail.client.admin.BrokerSetting;
import io.taffrail.client.admin.DirectoryDescription;
import io.taffrail.client.control.AdminReply;
import io.taffrail.model.PlainText;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code taffrail broker describe}. */
@Command(
        name = "describe",
        description = "Show a broker: its registration, endpoints, disks and load.")
final class BrokerDescribeCommand implements Callable<Integer> {
    private final Streams streams;
    private final CliClientFactory connection;

    @Mixin private OutputOption output;

    @Parameters(paramLabel = "ID", converter = IdOption.class, description = "The broker's id.")
    private int brokerId;

    @Option(
            names = "--settings",
            description = "List the node's configuration instead, with the source of each value.")
    private boolean settings;

    BrokerDescribeCommand(Streams streams, CliClientFactory connection) {
        this.streams = streams;
        this.connection = connection;
    }

    @Override
    public Integer call() throws IOException {
        if (settings) {
            writeSettings(connection.ask(admin -> admin.cluster().settings(brokerId)));
            return ExitCode.OK;
        }
        AdminReply<BrokerDescription> broker =
                connection.ask(admin -> admin.cluster().describeBroker(brokerId));
        if (output.json()) {
            ProtoJson.print(streams.out(), broker);
        } else {
            writeTables(broker.value());
        }
        return ExitCode.OK;
    }

    private void writeSettings(List<AdminReply<BrokerSetting>> all) throws IOException {
        if (all.isEmpty()) {
            throw new CommandFailedException(
                    "broker %d does not answer, or has a version that cannot show its settings"
                            .formatted(brokerId));
        }
        if (output.json()) {
            ProtoJson.print(streams.out(), all);
            return;
        }
        TextTable table = new TextTable("SETTING", "VALUE", "SOURCE");
        for (BrokerSetting each : AdminReply.values(all)) {
            table.row(
                    each.name(), each.value(), each.source().isEmpty() ? "default" : each.source());
        }
        table.writeTo(streams.out());
    }

    private void writeTables(BrokerDescription broker) throws IOException {
        String head =
                "broker %d: %s since %s, version %s, feature levels %d to %d, epoch %d%n"
                                .formatted(
                                        broker.summary().brokerId(),
                                        ClusterTables.state(broker.summary()),
                                        broker.registerTime(),
                                        PlainText.line(broker.softwareVersion()),
                                        broker.minFeatureLevel(),
                                        broker.maxFeatureLevel(),
                                        broker.summary().brokerEpoch())
                        + "leads %d of its %s%s%n%n"
                                .formatted(
                                        broker.leaderCount(),
                                        Plural.of(broker.replicaCount(), "replica"),
                                        broker.controller() ? "; is a controller too" : "");
        streams.out().write(head.getBytes(UTF_8));
        TextTable endpoints = new TextTable("ENDPOINT", "ADDRESS");
        for (BrokerEndpoint endpoint : broker.endpoints()) {
            endpoints.row(endpoint.kind().name().toLowerCase(Locale.ROOT), endpoint.address());
        }
        endpoints.writeTo(streams.out());
        streams.out().write('\n');
        directories(broker).writeTo(streams.out());
    }

    private static TextTable directories(BrokerDescription broker) {
        TextTable table =
                new TextTable(
                        "DIRECTORY",
                        "STATE",
                        "REPLICAS",
                        "LOGS MB",
                        "FREE MB",
                        "RESERVE MB",
                        "DISK MB",
                        "ID");
        for (DirectoryDescription directory : broker.directories()) {
            table.row(
                    directory.path(),
                    directory.state().name().toLowerCase(Locale.ROOT).replace('_', ' '),
                    directory.replicaCount(),
                    directory.logBytes() / 1_000_000,
                    directory.freeBytes() / 1_000_000,
                    directory.reserveBytes() / 1_000_000,
                    directory.totalBytes() / 1_000_000,
                    directory.directoryId());
        }
        return table;
    }
}
