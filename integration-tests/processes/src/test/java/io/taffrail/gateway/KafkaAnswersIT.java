// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.PlainJWT;
import io.taffrail.model.HostPort;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.Taffrail;
import io.taffrail.testsupport.FreePorts;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Map;
import javax.net.SocketFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Kafka's Java client gets the same answers from the gateway as from Kafka. */
@Timeout(300)
class KafkaAnswersIT {
    private static final RecordedAnswers ANSWERS = new RecordedAnswers("answers.txt");

    @TempDir private Path folder;

    @Test
    @ExtendWith(SharedNode.class)
    void theGatewayGivesTheRecordedAnswers(NodeProcess node) throws Exception {
        try (GatewayProcess gateway = GatewayProcess.start(new Taffrail(folder, node.api()))) {
            assertThat(Scenario.run(gateway.clients())).containsExactlyElementsOf(ANSWERS.lines());
            assertThat(gateway.log()).doesNotContain("ERROR", "WARN");
        }
    }

    /** SecuredGatewayIT and KafkaListenIT make the same checks of a node. */
    @Test
    @Tag("soak")
    void kafkaPassesTheChecksOfSignInAndOfTheFirstRequests() throws Exception {
        HostPort plain = FreePorts.next();
        HostPort secured = FreePorts.next();
        String token =
                new PlainJWT(
                                new JWTClaimsSet.Builder()
                                        .subject("shop")
                                        .claim(
                                                "exp",
                                                Instant.now().plusSeconds(3_600).getEpochSecond())
                                        .build())
                        .serialize();
        String login =
                "listener.name.sasl_plaintext.%1$s.sasl.jaas.config=org.apache.kafka.common.security.%1$s.%2$sLoginModule required %3$s=\"%4$s\";";
        Path home = folder.resolve("kafka");
        KafkaJars jars = KafkaJars.fetch(folder.resolve("jars"), "kafka_2.13");
        Process kafka =
                jars.startBroker(
                        home,
                        plain,
                        "listeners=PLAINTEXT://%s,SASL_PLAINTEXT://%s,CONTROLLER://%%s"
                                .formatted(plain, secured),
                        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                        "sasl.enabled.mechanisms=PLAIN,OAUTHBEARER",
                        login.formatted("plain", "Plain", "user_shop", token),
                        login.formatted(
                                "oauthbearer",
                                "OAuthBearer",
                                "unsecuredLoginStringClaim_sub",
                                "broker"));
        try {
            new KafkaClients(Map.of("bootstrap.servers", plain.toString()))
                    .createTopic("first", 1, Map.of());
            new SignIns(secured, SocketFactory.getDefault()).check(token);

            kafka.destroy();
            kafka.waitFor();
            kafka = jars.startBrokerAgain(home);
            FirstRequests.check(plain, "first").get();
        } finally {
            kafka.destroyForcibly().waitFor();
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
            ANSWERS.check(
                    Scenario.run(
                            new KafkaClients(Map.of("bootstrap.servers", address.toString()))));
        } finally {
            kafka.destroyForcibly().waitFor();
        }
    }
}
