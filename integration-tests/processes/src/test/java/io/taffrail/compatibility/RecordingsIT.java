// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.HostPort;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.ReleasedBuild;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Checks that the recordings are those of the released builds. {@code -Dreleased.write=true} writes
 * them. Neither side changes with this build, so the soak is often enough.
 */
@Tag("soak")
@Timeout(1800) // the first run compiles the released builds
@TestMethodOrder(OrderAnnotation.class)
class RecordingsIT {
    @TempDir private static Path folder;
    private static ReleasedBuild released;
    private static NodeProcess node;

    @BeforeAll
    @Timeout(1800)
    static void start() throws Exception {
        released = ReleasedBuild.of(Release.latest());
        node = NodeProcess.prepare(folder, "disk.reserve.bytes=0");
        node.use(released.java());
        node.start();
    }

    @AfterAll
    static void stop() {
        if (node != null) {
            node.close();
        }
    }

    @Test
    void hasTheListedClasses() throws Exception {
        ReleasedNames.CLASSES.requireRecorded(
                PublicClasses.signatures(
                        ReleasedClasses.of(released).loader(),
                        released.classPath(),
                        Offer.PACKAGES));
    }

    @Test
    @Order(1) // the JSON cases depend on this list
    void hasTheListedOptions() throws Exception {
        ReleasedNames.OPTIONS.requireRecorded(
                Offer.options(released.run(node.api(), "completion").out()));
    }

    @Test
    void hasTheListedExitCodes() throws Exception {
        SortedSet<String> codes = new TreeSet<>();
        ReleasedClasses program = ReleasedClasses.of(released);
        for (String line : ReleasedNames.EXIT_CODES.read()) {
            List<String> arguments = new ArrayList<>(List.of("--bootstrap", node.api().toString()));
            arguments.addAll(List.of(Offer.arguments(line)));
            codes.add(Offer.withExitCode(line, program.run(arguments).exitCode()));
        }
        ReleasedNames.EXIT_CODES.requireRecorded(codes);
    }

    @Test
    void hasTheListedConfigurationKeys() throws Exception {
        ReleasedNames.SETTINGS.requireRecorded(
                Offer.settings(released.read("docs/reference/configuration.md")));
    }

    @Test
    void hasTheListedRoutes() throws Exception {
        ReleasedNames.ROUTES.requireRecorded(Offer.routes(node, ReleasedNames.ROUTES.read()));
    }

    @Test
    void hasTheListedMetrics() throws Exception {
        Offer.use(node, "released-metrics");
        ReleasedNames.METRICS.requireRecorded(Offer.metrics(node));
    }

    @Test
    void hasTheListedValuesOfTheChart() throws Exception {
        ReleasedNames.CHART.requireRecorded(ChartValues.of(released.read(ChartValues.SCHEMA)));
    }

    /** Has its own node, because the requests would add metrics to the other one. */
    @Test
    void hasTheListedRequestsOfConsoleAndGateway(@TempDir Path other) throws Exception {
        try (NodeProcess own = NodeProcess.prepare(other, "disk.reserve.bytes=0")) {
            own.use(released.java());
            own.start();
            try (ReleasedServer console = ReleasedServer.start(released, "console", own);
                    ReleasedServer gateway = ReleasedServer.start(released, "kafka-gateway", own)) {
                ReleasedNames.CONSOLE.requireRecorded(
                        ConsoleRoutes.answers(
                                console.address(), own, ReleasedNames.CONSOLE.read()));
                ReleasedNames.GATEWAY.requireRecorded(
                        Offer.kafkaRequests(HostPort.parse(gateway.address())));
            }
        }
    }

    /** Has its own node, because the commands would add metrics to the other one. */
    @Test
    void printsTheRecordedJson(@TempDir Path other) throws Exception {
        Map<String, JsonOutput> printed;
        try (NodeProcess own = NodeProcess.prepare(other, "disk.reserve.bytes=0")) {
            own.use(released.java());
            own.start();
            printed =
                    ReleasedJson.run(
                            ReleasedJson.cases(), ReleasedClasses.of(released), own.api(), other);
        }
        if (ReleasedNames.WRITE) {
            ReleasedJson.write(printed);
        }
        assertThat(ReleasedJson.read()).isEqualTo(printed);
    }

    /** {@link ReleasedDataIT} opens this directory. */
    @Test
    @Order(2) // the JSON cases read its object store
    @EnabledIfSystemProperty(named = "released.write", matches = "true")
    void writesTheDataDirectory(@TempDir Path other) throws Exception {
        ReleasedData.make(Release.latest(), other, released);
        assertThat(ReleasedData.expectedRecords(Release.latest())).isNotEmpty();
    }

    /** {@code ReleasedLogsTest} replays these logs. */
    @ParameterizedTest
    @EnumSource
    void writesTheRecordedRaftLogs(Release release, @TempDir Path other) throws Exception {
        byte[] logs = RaftLogs.writtenBy(release, other);
        if (ReleasedNames.WRITE) {
            RaftLogs.write(release, logs);
        }
        assertThat(Arrays.mismatch(RaftLogs.read(release), logs))
                .as("position of the first byte that differs")
                .isEqualTo(-1);
    }
}
