// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.TaffrailClient;
import io.taffrail.client.TransactionSettings;
import io.taffrail.node.Command;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Taffrail;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's clients in other languages, from their registries. */
@Tag("soak")
@Timeout(900)
class OtherClientsIT {
    static final Path SCRIPTS = Path.of("../conformance/kafka").toAbsolutePath().normalize();

    /** Versions are those of the benchmarks. */
    static final Path BENCHMARKS = Path.of("../../benchmarks/clients").toAbsolutePath().normalize();

    /**
     * Tests of franz-go that need what the gateway does not offer. The two of patterns expect the
     * topic __consumer_offsets. Those that need SCRAM or a broker with OAuth skip themselves.
     */
    private static final String UNSUPPORTED =
            "Share|^TestConsumeRegex$|^Test848RegexBrokerResolves$";

    @TempDir private static Path shared;
    private static NodeProcess node;
    private static GatewayProcess gateway;

    @TempDir private Path folder;

    @BeforeAll
    static void start() throws Exception {
        node =
                NodeProcess.start(
                        shared); // franz-go needs larger requests than the shared node takes

        gateway = GatewayProcess.start(new Taffrail(shared, node.api()), "--auto-create-topics");
    }

    @AfterAll
    static void stop() throws IOException {
        gateway.close();
        node.close();
        assertThat(gateway.log()).doesNotContain("ERROR", "OutOfMemory");
    }

    private String shell(String script) throws IOException {
        return Command.of("bash", "-e", "-o", "pipefail", "-c", script)
                .in(folder)
                .with("GATEWAY", gateway.address().toString())
                .run()
                .requireDone();
    }

    @Test
    void kcatWritesWithAllCodecsAndReadsInAGroup() throws Exception {
        Command.of("kcat", "-V").runToInstall();
        List<String> codecs = List.of("none", "gzip", "snappy", "lz4", "zstd");
        String value = "value".repeat(50); // long enough to be compressed
        for (String codec : codecs) {
            shell(
                    "echo %s:%s | kcat -b $GATEWAY -P -t kcat -p 0 -K: -H by=kcat -z %s"
                            .formatted(codec, value, codec));
        }
        assertThat(shell("kcat -b $GATEWAY -L"))
                .contains("topic \"kcat\"", gateway.address().toString());
        assertThat(shell("kcat -b $GATEWAY -C -t kcat -e -q -f '%k %h %s\\n'").lines())
                .containsExactlyElementsOf(
                        codecs.stream().map(codec -> codec + " by=kcat " + value).toList());
        String member =
                "kcat -b $GATEWAY -G kcat -X auto.offset.reset=earliest -e -q -f '%o ' kcat";
        assertThat(shell(member)).isEqualTo("0 1 2 3 4 ");
        assertThat(shell(member)).isEmpty();
    }

    @Test
    void kcatWritesFullBatchesOfRecordsWithHeaders() throws Exception {
        Command.of("kcat", "-V").runToInstall();
        shell("head -c 6000000 /dev/urandom | base64 -w 70 >lines");
        shell("kcat -b $GATEWAY -P -t full -p 0 -H trace=1 -H app=x -H v=2 -l lines");
        assertThat(shell("kcat -b $GATEWAY -C -t full -e -q | cmp - lines")).isEmpty();
    }

    @Test
    void confluentKafkaWritesAndReadsInGroups() throws Exception {
        Command.of("python3", "-m", "venv", folder).runToInstall();
        Command.of(
                        folder.resolve("bin/pip"),
                        "install",
                        "--quiet",
                        "--constraint",
                        BENCHMARKS.resolve("requirements.txt"),
                        "confluent-kafka")
                .runToInstall();
        Command.of(
                        folder.resolve("bin/python"),
                        "-B",
                        SCRIPTS.resolve("confluent.py"),
                        gateway.address())
                .run()
                .requireDone();
    }

    @Test
    void kafkaJsWritesAndReadsInAGroup() throws Exception {
        Files.copy(BENCHMARKS.resolve("package.json"), folder.resolve("package.json"));
        Command.of("npm", "install", "--no-audit", "--no-fund").in(folder).runToInstall();
        gateway.clients().createTopic("js-marked", 1, Map.of());
        try (TaffrailClient client = TaffrailClient.connect(node.api().toString());
                var writer =
                        client.newTransactionalProducer(
                                "js-marked", TransactionSettings.defaults())) {
            writer.send(io.taffrail.client.ProducerRecord.of("js-marked", "before the marker"));
            writer.commit();
        }
        Command.of(
                        "node",
                        Files.copy(SCRIPTS.resolve("kafkajs.mjs"), folder.resolve("kafkajs.mjs")),
                        gateway.address(),
                        "js-marked")
                .run()
                .requireDone();
    }

    @Test
    void franzGoPassesItsOwnTests() throws Exception {
        Files.copy(BENCHMARKS.resolve("go.mod"), folder.resolve("go.mod"));
        Command.of(
                        "go",
                        "test",
                        "-mod=mod",
                        "-c",
                        "-o",
                        "tests",
                        "github.com/twmb/franz-go/pkg/kgo")
                .in(folder)
                .runToInstall();
        Path sources =
                Path.of(
                        Command.of(
                                        "go",
                                        "list",
                                        "-f",
                                        "{{.Dir}}",
                                        "github.com/twmb/franz-go/pkg/kgo")
                                .in(folder)
                                .run()
                                .requireDone()
                                .strip());
        Command.Outcome outcome =
                Command.of(
                                folder.resolve("tests"),
                                "-test.v",
                                "-test.timeout=280s",
                                "-test.skip=" + UNSUPPORTED)
                        .in(sources)
                        .with("KGO_SEEDS", gateway.address().toString())
                        .with("KGO_TEST_RF", "1")
                        .with("KGO_TEST_RECORDS", "50000")
                        .with("KGO_LOG_LEVEL", "none")
                        .run();
        Map<String, Long> counts =
                outcome.output()
                        .lines()
                        .filter(line -> line.startsWith("--- "))
                        .collect(
                                Collectors.groupingBy(
                                        line -> line.substring(4, 8), Collectors.counting()));
        System.out.println("tests of franz-go: " + counts);
        assertThat(outcome.exitCode())
                .as(outcome.output().replaceAll("(?m)^ *(=== |--- PASS).*\n", ""))
                .isZero();
        assertThat(outcome.output()).contains("--- PASS: TestGroupETL ", "--- PASS: TestTxnEtl ");
    }
}
