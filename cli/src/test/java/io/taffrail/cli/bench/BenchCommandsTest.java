// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpServer;
import io.taffrail.cli.Cli;
import io.taffrail.cli.fake.FakeAdminCluster;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class BenchCommandsTest {
    private FakeAdminCluster cluster;

    @BeforeEach
    void start() {
        cluster = new FakeAdminCluster();
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    private Cli.Result bench(Object... args) {
        Stream<Object> head = Stream.of("--bootstrap", cluster.bootstrap(), "bench");
        return Cli.run(Stream.concat(head, Stream.of(args)).toArray());
    }

    private JsonNode json(Object... args) throws IOException {
        Cli.Result result =
                bench(Stream.concat(Stream.of(args), Stream.of("-o", "json")).toArray());
        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(result.err()).isEmpty();
        return new ObjectMapper().readTree(result.out());
    }

    @Test
    void whatIsProducedIsConsumed() throws IOException {
        JsonNode produced =
                json("produce", "--bytes", 200_000, "--record-bytes", 100, "--partitions", 2);
        JsonNode consumed = json("consume");

        assertThat(produced.get("records").asText()).isEqualTo("2000");
        assertThat(produced.get("megabytesPerSecond").asDouble()).isPositive();
        JsonNode latency = produced.get("latencyMicros").get("acknowledged");
        assertThat(latency.get("p50").asLong())
                .isPositive()
                .isLessThanOrEqualTo(latency.get("p999").asLong());
        assertThat(consumed.get("records").asText()).isEqualTo("2000");
        assertThat(consumed.get("bytes").asText()).isEqualTo("200000");
        assertThat(cluster.records("bench", 0) + cluster.records("bench", 1)).isEqualTo(2000);
    }

    @Test
    void latencyCountsEveryRecordBothWays() throws IOException {
        JsonNode figures =
                json(
                        "latency",
                        "--records",
                        200,
                        "--rate",
                        2000,
                        "--warm-up",
                        50,
                        "--topic",
                        "tail");

        assertThat(figures.get("latencyMicros").get("acknowledged").get("max").asLong())
                .isPositive();
        assertThat(figures.get("latencyMicros").get("consumed").get("max").asLong()).isPositive();
        assertThat(figures.get("records").asLong()).isEqualTo(200);
        assertThat(cluster.records("tail", 0)).isEqualTo(250);
    }

    @Test
    void peopleGetATable() {
        Cli.Result result =
                bench("produce", "--records", 10, "--server-pid", ProcessHandle.current().pid());

        assertThat(result.exitCode()).as(result.err()).isZero();
        assertThat(result.out())
                .startsWith("produce: 1024-byte records")
                .containsPattern("RECORDS +MB +SECONDS +MB/S +RECORDS/S +SERVER CPU S/GB\n +10 ")
                .containsPattern("\nacknowledged( +[0-9.]+){5}\n");
    }

    @Test
    void keepsTheFiguresIfTheCpuTimeCannotBeReadAgain() throws IOException {
        HttpServer metrics =
                HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        metrics.createContext(
                "/",
                exchange -> {
                    metrics.removeContext("/");
                    byte[] page = "process_cpu_seconds_total 2\n".getBytes(UTF_8);
                    exchange.sendResponseHeaders(200, page.length);
                    exchange.getResponseBody().write(page);
                    exchange.close();
                });
        metrics.start();
        try {
            String url = "http://127.0.0.1:" + metrics.getAddress().getPort() + "/";
            Cli.Result result = bench("produce", "--records", 10, "--metrics", url);

            assertThat(result.exitCode()).as(result.err()).isZero();
            assertThat(result.out()).startsWith("produce: 1024-byte records");
            assertThat(result.err()).contains("the server answers with status 404");
        } finally {
            metrics.stop(0);
        }
    }

    @Test
    void anEmptyTopicCannotBeMeasured() {
        cluster.createTopic("bench", 1);

        Cli.Result result = bench("consume");

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains("taffrail bench produce").hasLineCount(1);
    }
}
