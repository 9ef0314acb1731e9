// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.taffrail.api.v1.Writer;
import io.taffrail.client.Credentials;
import io.taffrail.client.PartitionRef;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.cluster.tier.TierClient;
import io.taffrail.model.HostPort;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.KafkaAcl;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.User;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.ReleasedBuild;
import io.taffrail.node.StubTransactions;
import io.taffrail.node.security.SecuredNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that the lists in {@link ReleasedNames} and {@link ReleasedJson} are those of the released
 * builds. {@code -Dreleased.write=true} writes those of the latest one.
 */
@Tag("upgrade")
@Tag("also-soak")
@Timeout(1800) // the first run compiles the released build
@ParameterizedClass
@MethodSource("io.taffrail.node.Release#toRun")
@TestMethodOrder(OrderAnnotation.class)
class ReleasedBuildIT {
    @TempDir private static Path folder;
    private static ReleasedBuild released;
    private static NodeProcess node;

    @Parameter private Release release;

    @BeforeParameterizedClassInvocation
    static void start(Release release) throws Exception {
        released = ReleasedBuild.of(release);
        node =
                NodeProcess.prepare(
                        Files.createDirectory(folder.resolve(release.name())),
                        "disk.reserve.bytes=0");
        node.use(released.java());
        node.start();
    }

    @AfterParameterizedClassInvocation
    static void stop() {
        if (node != null) {
            node.close();
        }
    }

    private void compare(ReleasedNames names, SortedSet<String> offered) throws IOException {
        names.requireRecorded(release, offered);
    }

    @Test
    void hasTheListedClasses() throws Exception {
        compare(
                ReleasedNames.CLASSES,
                PublicClasses.signatures(
                        ReleasedClasses.of(released).loader(),
                        released.classPath(),
                        Offer.PACKAGES));
    }

    @Test
    @Order(1) // the JSON cases depend on this list
    void hasTheListedOptions() throws Exception {
        compare(ReleasedNames.OPTIONS, Offer.options(released.run(node.api(), "completion").out()));
    }

    @Test
    void hasTheListedExitCodes() throws Exception {
        SortedSet<String> codes = new TreeSet<>();
        ReleasedClasses program = ReleasedClasses.of(released);
        for (String line : ReleasedNames.EXIT_CODES.read(release)) {
            List<String> arguments = new ArrayList<>(List.of("--bootstrap", node.api().toString()));
            arguments.addAll(List.of(Offer.arguments(line)));
            codes.add(Offer.withExitCode(line, program.run(arguments).exitCode()));
        }
        compare(ReleasedNames.EXIT_CODES, codes);
    }

    @Test
    void hasTheListedConfigurationKeys() throws Exception {
        compare(ReleasedNames.SETTINGS, Offer.settings(released.read("docs/configuration.md")));
    }

    @Test
    void hasTheListedRoutes() throws Exception {
        compare(ReleasedNames.ROUTES, Offer.routes(node, ReleasedNames.ROUTES.read(release)));
    }

    @Test
    void hasTheListedMetrics() throws Exception {
        Offer.use(node, "released-metrics", release);
        compare(ReleasedNames.METRICS, Offer.metrics(node));
    }

    @Test
    void hasTheListedValuesOfTheChart() throws Exception {
        assumeTrue(ReleasedNames.CHART.existIn(release));
        compare(ReleasedNames.CHART, ChartValues.of(released.read(ChartValues.SCHEMA)));
    }

    /** Has its own node, because the requests would add metrics to the other one. */
    @Test
    void hasTheListedRequestsOfConsoleAndGateway(@TempDir Path other) throws Exception {
        assumeTrue(ReleasedNames.CONSOLE.existIn(release));
        try (NodeProcess own = NodeProcess.prepare(other, "disk.reserve.bytes=0")) {
            own.use(released.java());
            own.start();
            try (ReleasedServer console = ReleasedServer.start(released, "console", own);
                    ReleasedServer gateway = ReleasedServer.start(released, "kafka-gateway", own)) {
                compare(
                        ReleasedNames.CONSOLE,
                        ConsoleRoutes.answers(
                                console.address(),
                                own,
                                release,
                                ReleasedNames.CONSOLE.read(release)));
                compare(
                        ReleasedNames.GATEWAY,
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
                            ReleasedJson.cases(release),
                            ReleasedClasses.of(released),
                            own.api(),
                            other);
        }
        if (ReleasedNames.WRITE) { // for older releases too, because a new case needs their output
            ReleasedJson.write(release, printed);
        }
        assertThat(ReleasedJson.read(release)).isEqualTo(printed);
    }

    /** The released commands contain the released Java client. */
    @Test
    void itsClientWorksWithANodeOfThisBuild(@TempDir Path other) throws Exception {
        String lines =
                IntStream.range(0, 5_000).mapToObj(n -> n + "\n").collect(Collectors.joining());
        Path input = Files.writeString(other.resolve("input"), lines);
        try (NodeProcess present = NodeProcess.start(other, "disk.reserve.bytes=0")) {
            HostPort api = present.api();
            assertThat(released.run(api, "topic", "create", "t").exitCode()).isZero();
            assertThat(released.run(api, "produce", "t", input.toString()).exitCode()).isZero();
            assertThat(released.run(api, "consume", "t", "--until-end").out()).contains(lines);
            if (release.hasGroupsAndRules()) {
                String[] member = {"consume", "t", "--group", "g", "--max-records", "2"};
                assertThat(released.run(api, member).out()).contains("0\n1\n");
                assertThat(released.run(api, member).out()).contains("2\n3\n");
            }
        }
    }

    @Test
    void itsClientSignsInWithAPasswordAndListsTheRuleOfAKafkaAcl(@TempDir Path other)
            throws Exception {
        assumeTrue(release.hasGroupsAndRules());
        try (SecuredNode present = SecuredNode.start(other, NodeProcess.SHORT_LIVED)) {
            Credentials user = present.user("old");
            List<KafkaAcl> acls =
                    Stream.of("CLUSTER", "TRANSACTIONAL_ID")
                            .map(
                                    type ->
                                            new KafkaAcl(
                                                    User.principalOf("old"),
                                                    type,
                                                    NamePattern.ALL,
                                                    "DESCRIBE"))
                            .toList();
            present.admin().alterAccess(AccessChange.ofAcls(acls, List.of())).join();

            assertThat(
                            released.run(
                                            present.process().api(),
                                            "acl",
                                            "list",
                                            "--tls-ca=" + user.tlsCa().orElseThrow(),
                                            "--token-file=" + user.tokenFile().orElseThrow())
                                    .out())
                    .containsPattern("token:old +describe +cluster");
        }
    }

    @Test
    void itsClientReadsFromTheStoreIntoTheLocalTail(@TempDir Path other) throws Exception {
        String lines =
                IntStream.range(0, 5_000).mapToObj(n -> n + "\n").collect(Collectors.joining());
        String input = Files.writeString(other.resolve("input"), lines).toString();
        try (NodeProcess present = NodeProcess.start(other, "disk.reserve.bytes=0");
                TaffrailClient client = TaffrailClient.connect(present.api().toString());
                TierClient tiers = new TierClient(present.api())) {
            HostPort api = present.api();
            TaffrailClient.await(
                    client.admin()
                            .createTopic(
                                    NewTopic.named("t")
                                            .withConfig("remote.storage.enable", "true")
                                            .withConfig("segment.bytes", "1024")
                                            .withConfig("local.retention.bytes", "1")));
            assertThat(released.run(api, "produce", "t", input).exitCode()).isZero();
            assertThat(released.run(api, "produce", "t", input).exitCode()).isZero();
            assertThat(tiers.awaitRemote(PartitionRef.of("t", 0), 5_000).getLocalStartOffset())
                    .isLessThan(10_000);

            assertThat(released.run(api, "consume", "t", "--until-end").out())
                    .contains(lines + lines);
            if (release.hasGroupsAndRules()) {
                String[] member = {"consume", "t", "--group", "g", "--max-records", "10000"};
                assertThat(released.run(api, member).out()).contains(lines + lines);
            }
        }
    }

    @Test
    void itsClientSeesOnlyCommittedRecordsAndReachesTheEnd(@TempDir Path other) throws Exception {
        try (NodeProcess present = NodeProcess.start(other, "disk.reserve.bytes=0");
                ReleasedReaders readers = new ReleasedReaders(released, present.api(), other)) {
            assertThat(
                            released.run(present.api(), "topic", "create", "t", "--partitions", "1")
                                    .exitCode())
                    .isZero();
            StubTransactions log = new StubTransactions(readers.channel(), "t");
            Writer aborted = log.begin("aborted");
            log.append("plain");
            log.commit(log.begin("committed"));
            log.append(aborted, "aborted");
            log.abort(aborted);
            log.settle();
            Writer open = log.begin("open");
            log.append("held back");

            readers.start(release.hasGroupsAndRules());
            // From 1.0.0 on, a read to the end waits for open transactions.
            if (release.compareTo(Release.FOURTH) >= 0) {
                readers.startUntilEnd();
                readers.requireWaiting(2, "plain", "committed");
                log.commit(open);
                readers.requireEnded("plain", "committed", "open", "held back");
            } else {
                readers.requireAtEnd(2, "plain", "committed");
                log.commit(open);
            }

            log.abort(log.begin("aborted at the end"));
            log.settle();
            readers.requireAtEnd(0, "plain", "committed", "open", "held back");

            log.commit(log.begin("before a marker"));
            log.settle();
            readers.requireAtEnd(0, "plain", "committed", "open", "held back", "before a marker");
        }
    }

    /** {@link ReleasedDataIT} opens this directory. */
    @Test
    @Order(2) // the JSON cases read its object store
    @EnabledIfSystemProperty(named = "released.write", matches = "true")
    void writesTheDataDirectory(@TempDir Path other) throws Exception {
        assumeTrue(release == Release.latest());
        ReleasedData.make(release, other, released);
        assertThat(ReleasedData.expectedRecords(release)).isNotEmpty();
    }
}
