// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.ClientSettings;
import io.taffrail.console.Console;
import io.taffrail.console.ConsoleSettings;
import io.taffrail.kafka.GatewaySettings;
import io.taffrail.kafka.GatewaySettings.ClusterFiles;
import io.taffrail.kafka.KafkaGateway;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.SharedNode;
import io.taffrail.node.Taffrail;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that this build offers every name of the latest release, except the {@link RemovedNames}.
 */
@ExtendWith(SharedNode.class)
class ReleasedNamesIT {
    @TempDir private Path folder;

    @Test
    void knowsTheLatestRelease() throws IOException {
        assertThat(Files.readString(Path.of("../..", "released-commit")).strip())
                .isEqualTo(Release.latest().commit());
    }

    @Test
    void eachRemovedNameBelongsToAList() throws IOException {
        assertThat(Stream.of(ReleasedNames.values()).map(ReleasedNames::file))
                .containsAll(RemovedNames.read().lists());
    }

    @Test
    void keepsPublicClassesAndMethods() throws Exception {
        ReleasedNames.CLASSES.requireAllIn(
                PublicClasses.signatures(
                        getClass().getClassLoader(),
                        System.getProperty("java.class.path"),
                        Offer.PACKAGES));
    }

    @Test
    void keepsCommandsAndOptions(NodeProcess node) throws IOException {
        Taffrail taffrail = new Taffrail(folder, node.api());
        ReleasedNames.OPTIONS.requireAllIn(Offer.options(taffrail.runHere("completion").out()));
    }

    @Test
    void keepsExitCodes(NodeProcess node) throws IOException {
        Taffrail taffrail = new Taffrail(folder, node.api());
        SortedSet<String> codes = new TreeSet<>();
        for (String line : ReleasedNames.EXIT_CODES.read()) {
            codes.add(Offer.withExitCode(line, taffrail.runHere(Offer.arguments(line)).exitCode()));
        }
        ReleasedNames.EXIT_CODES.requireAllIn(codes);
    }

    /** Another test checks that the page has the keys of this build. */
    @Test
    void keepsConfigurationKeys() throws IOException {
        String page = Files.readString(Path.of("../..", "docs/reference/configuration.md"));
        ReleasedNames.SETTINGS.requireAllIn(Offer.settings(page));
    }

    @Test
    void keepsRoutes(NodeProcess node) throws IOException {
        ReleasedNames.ROUTES.requireAllIn(Offer.routes(node, ReleasedNames.ROUTES.read()));
    }

    @Test
    void keepsValuesOfTheChart() throws IOException {
        ReleasedNames.CHART.requireAllIn(
                ChartValues.of(Files.readString(Path.of("../..", ChartValues.SCHEMA))));
    }

    @Test
    void keepsRoutesOfTheConsole(NodeProcess node) throws Exception {
        ConsoleSettings settings =
                ConsoleSettings.onLoopback(ClientSettings.of(node.api().toString()), 0);
        try (Console console =
                Console.start(settings, out -> record -> out.write(record.value()))) {
            ReleasedNames.CONSOLE.requireAllIn(
                    ConsoleRoutes.answers(console.url(), node, ReleasedNames.CONSOLE.read()));
        }
    }

    @Test
    void keepsRequestsOfTheGateway(NodeProcess node) throws IOException {
        try (KafkaGateway gateway =
                KafkaGateway.start(
                        GatewaySettings.onLoopback(List.of(node.api()), ClusterFiles.NONE, 0))) {
            ReleasedNames.GATEWAY.requireAllIn(Offer.kafkaRequests(gateway.address()));
        }
    }

    @Test
    void keepsMetrics(NodeProcess node) throws Exception {
        Offer.use(node, "released-metrics");
        ReleasedNames.METRICS.requireAllIn(Offer.metrics(node));
    }
}
