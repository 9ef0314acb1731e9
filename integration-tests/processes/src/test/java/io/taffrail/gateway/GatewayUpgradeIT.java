// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Release;
import io.taffrail.node.ReleasedBuild;
import io.taffrail.node.Taffrail;
import io.taffrail.testsupport.FreePorts;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A group of Kafka's clients, from a released node behind a gateway to kafka.listen. */
@Tag("upgrade")
@Tag("also-soak")
@Timeout(1800) // the first run compiles the released build
class GatewayUpgradeIT {
    private static final String TOPIC = "orders";

    private static void assertThatTheGroupReadsOnly(String value, KafkaClients kafka)
            throws Exception {
        try (var producer = kafka.producer("enable.idempotence", false);
                var member = kafka.consumer("group.id", "billing")) {
            producer.send(new ProducerRecord<>(TOPIC, value)).get();
            member.subscribe(List.of(TOPIC));
            assertThat(KafkaClients.read(member, 1))
                    .extracting(ConsumerRecord::value)
                    .containsExactly(value);
            producer.send(new ProducerRecord<>(TOPIC, "tail")).get();
            assertThat(KafkaClients.read(member, 1))
                    .extracting(ConsumerRecord::value)
                    .containsExactly("tail");
            member.commitSync();
        }
    }

    @ParameterizedTest
    @MethodSource("io.taffrail.node.Release#toRun")
    void theGroupContinuesAfterEachStep(Release release, @TempDir Path folder) throws Exception {
        HostPort address = FreePorts.next();
        KafkaClients direct = new KafkaClients(Map.of("bootstrap.servers", address.toString()));
        try (NodeProcess node = NodeProcess.prepare(folder, "disk.reserve.bytes=0")) {
            node.use(ReleasedBuild.of(release).java());
            node.start();
            try (GatewayProcess gateway = GatewayProcess.start(new Taffrail(folder, node.api()))) {
                gateway.clients()
                        .createTopic(
                                TOPIC,
                                1,
                                Map.of(
                                        "min.cleanable.dirty.ratio",
                                        "0.1",
                                        "min.compaction.lag.ms",
                                        "0"));
                assertThatTheGroupReadsOnly("released", gateway.clients());
            }
            assertThat(node.terminate()).isZero();

            node.use(NodeProcess.presentProgram());
            node.set("kafka.listen=" + address);
            if (release.featureLevel() >= FeatureLevel.KAFKA_ENDPOINTS) {
                node.start();
                assertThatTheGroupReadsOnly("not finalized", direct);
                assertThat(node.terminate()).isZero();
            } else {
                node.launch();
                assertThat(node.awaitEnd()).isNotZero();
                assertThat(node.log()).contains("kafka.listen needs feature level 4");
            }

            node.set("kafka.listen=");
            node.start();
            Taffrail taffrail = new Taffrail(folder, node.api());
            try (GatewayProcess gateway = GatewayProcess.start(taffrail)) {
                assertThatTheGroupReadsOnly("upgraded", gateway.clients());
            }
            taffrail.run("cluster", "finalize").requireDone();
            assertThat(node.terminate()).isZero();

            node.set("kafka.listen=" + address);
            node.start();
            assertThatTheGroupReadsOnly("finalized", direct);
        }
    }
}
