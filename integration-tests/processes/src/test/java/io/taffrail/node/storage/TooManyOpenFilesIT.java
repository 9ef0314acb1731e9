// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.taffrail.client.Producer;
import io.taffrail.client.ProducerRecord;
import io.taffrail.client.ProducerSettings;
import io.taffrail.client.RecordMetadata;
import io.taffrail.client.TaffrailClient;
import io.taffrail.client.admin.NewTopic;
import io.taffrail.client.admin.TopicDescription;
import io.taffrail.node.NodeProcess;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stops a node from opening files, sockets and directories for a while. Meanwhile it can load
 * classes only from jars, because these are open. The modules must therefore be jars, as in a build
 * with Maven.
 */
@EnabledOnOs(OS.LINUX)
@Tag("processes")
class TooManyOpenFilesIT {
    private static final int PARTITIONS = 50;
    private static final String TOPIC = "crowded";

    @TempDir private Path folder;

    @Test
    void keepsItsDiskAndGoesOnByItself() throws Exception {
        assumeTrue(
                TaffrailClient.class
                        .getProtectionDomain()
                        .getCodeSource()
                        .getLocation()
                        .getPath()
                        .endsWith(".jar"));
        try (NodeProcess node = NodeProcess.start(folder, "checkpoint.interval.ms=200");
                TaffrailClient client = TaffrailClient.connect(node.api().toString());
                Producer producer = client.newProducer(ProducerSettings.defaults())) {
            TaffrailClient.await(
                    client.admin()
                            .createTopic(NewTopic.named(TOPIC).withPartitionCount(PARTITIONS)));
            awaitAll(sendToEach(producer));
            Deadline.await("quiet logs hold no file", () -> openLogFiles(node.pid()) == 0);

            CompletableFuture<TopicDescription> created;
            List<CompletableFuture<RecordMetadata>> sent;
            limitOpenFiles(node, "1"); // files that are open stay open
            try {
                sent = sendToEach(producer);
                boolean refused =
                        Deadline.isMet(
                                Duration.ofSeconds(30),
                                () -> lastFailure(producer).contains("no file descriptor"));
                assertThat(refused).as("%s\n%s", lastFailure(producer), node.log()).isTrue();
                created = client.admin().createTopic(NewTopic.named("made-meanwhile"));
            } finally {
                limitOpenFiles(node, "1000");
            }
            awaitAll(sent);
            TaffrailClient.await(created);
            awaitAll(List.of(producer.send(ProducerRecord.of("made-meanwhile", "value"))));
            awaitAll(sendToEach(producer));
            assertThat(node.log()).doesNotContain("disk failed").doesNotContain("log failed");
            assertThat(node.get("/readyz").statusCode()).isEqualTo(200);
            assertThat(node.terminate()).isZero();
        }
    }

    private static String lastFailure(Producer producer) {
        return producer.lastFailure().map(Throwable::toString).orElse("");
    }

    private static void limitOpenFiles(NodeProcess node, String softLimit) throws Exception {
        Process prlimit =
                new ProcessBuilder(
                                "prlimit",
                                "--pid=" + node.pid(),
                                "--nofile=" + softLimit + ":") // without a change of the hard limit
                        .inheritIO()
                        .start();
        assertThat(prlimit.waitFor()).isZero();
    }

    private static List<CompletableFuture<RecordMetadata>> sendToEach(Producer producer) {
        List<CompletableFuture<RecordMetadata>> sent = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            sent.add(producer.send(ProducerRecord.of(TOPIC, "value").withPartition(partition)));
        }
        return sent;
    }

    private static void awaitAll(List<CompletableFuture<RecordMetadata>> sent) {
        sent.forEach(TaffrailClient::await);
    }

    private static long openLogFiles(long pid) throws IOException {
        long open = 0;
        try (Stream<Path> descriptors = Files.list(Path.of("/proc", Long.toString(pid), "fd"))) {
            for (Path descriptor : (Iterable<Path>) descriptors::iterator) {
                open += leadsToALog(descriptor) ? 1 : 0;
            }
        }
        return open;
    }

    private static boolean leadsToALog(Path descriptor) throws IOException {
        try {
            return Files.readSymbolicLink(descriptor).toString().contains("/data/logs/");
        } catch (NoSuchFileException e) {
            return false; // closed in the meantime
        }
    }
}
