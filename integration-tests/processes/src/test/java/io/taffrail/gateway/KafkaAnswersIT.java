// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.HostPort;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.Taffrail;
import io.taffrail.testsupport.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's Java client gets the same answers from the gateway as from Kafka. */
@Timeout(300)
class KafkaAnswersIT {
    private static final Path ANSWERS =
            Path.of("src/test/resources/io/taffrail/gateway/answers.txt");

    @TempDir private Path folder;

    @Test
    @ExtendWith(SharedNode.class)
    void theGatewayGivesTheRecordedAnswers(NodeProcess node) throws Exception {
        try (GatewayProcess gateway = GatewayProcess.start(new Taffrail(folder, node.api()))) {
            assertThat(Scenario.run(gateway.clients()))
                    .containsExactlyElementsOf(Files.readAllLines(ANSWERS));
            assertThat(gateway.log()).doesNotContain("ERROR", "WARN");
        }
    }

    /** Records them with {@code -Dtaffrail.docs.write=true}. */
    @Test
    @Tag("soak")
    void kafkaGivesTheRecordedAnswers() throws Exception {
        HostPort address = FreePorts.next();
        Process kafka =
                KafkaJars.fetch(folder.resolve("jars"), "kafka_2.13")
                        .startBroker(folder.resolve("kafka"), address);
        try {
            List<String> answers =
                    Scenario.run(new KafkaClients(Map.of("bootstrap.servers", address.toString())));
            if (Boolean.getBoolean("taffrail.docs.write")) {
                Files.write(ANSWERS, answers);
            }
            assertThat(answers).containsExactlyElementsOf(Files.readAllLines(ANSWERS));
        } finally {
            kafka.destroyForcibly().waitFor();
        }
    }
}
