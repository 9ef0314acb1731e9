// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.taffrail.client.Credentials;
import io.taffrail.model.HostPort;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Quota;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.Taffrail;
import io.taffrail.node.security.SecuredNode;
import io.taffrail.testsupport.FreePorts;
import io.taffrail.workload.Deadline;
import java.io.EOFException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * A gateway with TLS and tokens in front of a secured node. It has an administrator's certificate,
 * which it must not lend.
 */
@Timeout(180)
@Tag("processes")
class SecuredGatewayIT {
    private static final HostPort IN_NODE = FreePorts.next();
    private static final HostPort MESH = FreePorts.next();

    @TempDir private static Path folder;
    private static SecuredNode node;
    private static GatewayProcess gateway;
    private static KafkaClients tls;

    @BeforeAll
    static void start() throws Exception {
        node =
                SecuredNode.start(
                        folder,
                        NodeProcess.SHORT_LIVED,
                        "kafka.listen=" + IN_NODE,
                        "kafka.listeners=mesh %s advertise=localhost:%d security=sasl_plaintext, far %s advertise=far.example:1"
                                .formatted(MESH, MESH.port(), FreePorts.next()));
        node.createTopics("shop", "salaries");
        node.allow(
                "token:shop read topic:shop",
                "token:shop write topic:shop",
                "token:shop read group:shop");
        Credentials admin = node.administrator();
        gateway =
                GatewayProcess.start(
                        new Taffrail(folder, node.process().api()),
                        "--kafka-cert",
                        node.own().tlsCert().orElseThrow(),
                        "--kafka-key",
                        node.own().tlsKey().orElseThrow(),
                        "--tls-ca",
                        admin.tlsCa().orElseThrow(),
                        "--tls-cert",
                        admin.tlsCert().orElseThrow(),
                        "--tls-key",
                        admin.tlsKey().orElseThrow());
        tls = gateway.clients().withTls(admin.tlsCa().orElseThrow());
    }

    @AfterAll
    static void stop() throws Exception {
        for (AutoCloseable each : Arrays.asList(gateway, node)) {
            if (each != null) {
                each.close();
            }
        }
    }

    @Test
    void theCommandLendsItsCredentialsOnlyWithInsecure() throws Exception {
        Taffrail.Outcome outcome =
                new Taffrail(folder, node.process().api())
                        .runHere(
                                "kafka-gateway",
                                "--listen=127.0.0.1:0",
                                "--tls-ca=" + node.own().tlsCa().orElseThrow(),
                                "--token-file=" + node.token("shop").tokenFile().orElseThrow());

        assertThat(outcome.exitCode()).isEqualTo(2);
        assertThat(outcome.err()).contains("every user of this machine", "--insecure");
    }

    private static String token(String subject) throws Exception {
        return text(node.token(subject));
    }

    static String text(Credentials token) throws IOException {
        return Files.readString(token.tokenFile().orElseThrow()).strip();
    }

    @Test
    void theBrokersRulesApplyToTheClientsPrincipal() throws Exception {
        KafkaClients shop = tls.withPassword(token("shop"));
        try (KafkaProducer<String, String> producer = shop.producer();
                KafkaConsumer<String, String> member = shop.consumer("group.id", "shop");
                KafkaConsumer<String, String> stranger = shop.consumer("group.id", "payroll");
                Admin admin = shop.admin()) {
            producer.send(new ProducerRecord<>("shop", "order")).get();
            member.subscribe(List.of("shop"));
            assertThat(KafkaClients.read(member, 1).get(0).value()).isEqualTo("order");
            member.commitSync();
            assertThat(admin.listTopics().names().get()).containsExactly("shop");
            assertThat(
                            admin.describeTopics(
                                            List.of("shop"),
                                            new DescribeTopicsOptions()
                                                    .includeAuthorizedOperations(true))
                                    .allTopicNames()
                                    .get()
                                    .get("shop")
                                    .authorizedOperations())
                    .containsExactlyInAnyOrder(
                            AclOperation.READ,
                            AclOperation.WRITE,
                            AclOperation.DESCRIBE,
                            AclOperation.DESCRIBE_CONFIGS);
            assertThat(
                            admin.describeConsumerGroups(
                                            List.of("shop"),
                                            new DescribeConsumerGroupsOptions()
                                                    .includeAuthorizedOperations(true))
                                    .all()
                                    .get()
                                    .get("shop")
                                    .authorizedOperations())
                    .contains(AclOperation.READ)
                    .doesNotContain(AclOperation.DELETE);
            assertThat(
                            admin.describeCluster(
                                            new DescribeClusterOptions()
                                                    .includeAuthorizedOperations(true))
                                    .authorizedOperations()
                                    .get())
                    .isEmpty();
            assertThatThrownBy(() -> producer.send(new ProducerRecord<>("salaries", "raise")).get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            assertThatThrownBy(() -> admin.deleteTopics(List.of("shop")).all().get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            assertThatThrownBy(() -> member.committed(Set.of(new TopicPartition("salaries", 0))))
                    .isInstanceOf(TopicAuthorizationException.class);
            stranger.subscribe(List.of("shop"));
            assertThatThrownBy(() -> KafkaClients.read(stranger, 1))
                    .isInstanceOf(GroupAuthorizationException.class);
        }
    }

    @Test
    void theGatewayInANodeNeverHasTheNodesIdentity() throws Exception {
        try (Admin shop =
                        tls.withPassword(token("shop"))
                                .with("bootstrap.servers", IN_NODE.toString())
                                .admin();
                Admin forged =
                        tls.withPassword("forged")
                                .with("bootstrap.servers", IN_NODE.toString())
                                .admin()) {
            assertThat(shop.listTopics().names().get()).containsExactly("shop");
            assertThatThrownBy(() -> shop.deleteTopics(List.of("shop")).all().get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
            assertThatThrownBy(() -> forged.listTopics().names().get())
                    .hasCauseInstanceOf(SaslAuthenticationException.class);
        }
    }

    @Test
    void recordsThroughTheGatewayInANodePassTheRulesAndTheAuditLog() throws Exception {
        node.createTopics("receipts", "prices");
        node.allow(
                "token:till write topic:receipts",
                "token:till read topic:receipts",
                "token:till read topic:prices");
        KafkaClients till =
                tls.withPassword(token("till")).with("bootstrap.servers", IN_NODE.toString());
        try (KafkaProducer<String, String> producer = till.producer();
                KafkaConsumer<String, String> reader = till.reader("receipts")) {
            producer.send(new ProducerRecord<>("receipts", "paid")).get();
            assertThat(KafkaClients.read(reader, 1).get(0).value()).isEqualTo("paid");

            node.revoke("token:till read topic:receipts");

            assertThatThrownBy(() -> KafkaClients.read(reader, 1))
                    .isInstanceOf(TopicAuthorizationException.class);
            assertThatThrownBy(() -> producer.send(new ProducerRecord<>("prices", "free")).get())
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
        Deadline.await(
                "the refused write is audited as a call through Kafka's port",
                () ->
                        node.auditLines().stream()
                                .anyMatch(line ->
                                        line.contains("token:till")
                                                && line.contains("LogService/Produce")
                                                && line.contains(IN_NODE.toString())));
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(node.auditFile())))
                .endsWith("---");
    }

    @Test
    void aClientSignsInWithEachAdvertisedVersionAndFailuresAreLogged() throws Exception {
        new SignIns(IN_NODE, SecuredNode.tls(node.anonymous()).getSocketFactory())
                .check(token("shop"));

        Deadline.await(
                "the reason is logged",
                () ->
                        node.process()
                                .log()
                                .contains("failed to authenticate: sasl.mechanism is GSSAPI"));
        assertThat(node.process().log()).doesNotContain("mistyped");
    }

    @Test
    void aHostThatTheCertificateLacksShowsInHealthAMetricAndTheLog() throws Exception {
        Credentials admin = node.administrator();
        Taffrail taffrail =
                new Taffrail(Files.createDirectory(folder.resolve("health")), node.process().api());
        Deadline.await(
                "health names the host",
                () ->
                        taffrail.runHere(
                                        "cluster",
                                        "health",
                                        "--tls-ca=" + admin.tlsCa().orElseThrow(),
                                        "--tls-cert=" + admin.tlsCert().orElseThrow(),
                                        "--tls-key=" + admin.tlsKey().orElseThrow())
                                .out()
                                .contains("lacks far.example, where Kafka's clients connect"));
        assertThat(node.process().metric("taffrail_tls_uncertified_hosts")).isEqualTo(1);
        assertThat(node.process().log()).contains("does not name the advertised host far.example");
    }

    @Test
    void theLogNamesTheSettingThatAPlaintextClientNeeds() throws Exception {
        try (Wire wire = new Wire(IN_NODE)) {
            wire.send(ApiKeys.API_VERSIONS, 0, Wire.fields());
            Deadline.await(
                    "the setting is logged",
                    () ->
                            node.process()
                                    .log()
                                    .contains(
                                            "but this port does: it needs security.protocol=SASL_SSL"));
        }
        assertThat(node.process().log()).doesNotContain("NotSslRecordException");
    }

    @Test
    void onlyAnOperatorRemovesTheMemberOfAnotherUser() throws Exception {
        node.allow(
                "token:pod read topic:shop",
                "token:pod read group:pods",
                "token:peer read group:pods",
                "token:ops alter group:pods");
        var pod = new RemoveMembersFromConsumerGroupOptions(List.of(new MemberToRemove("pod-0")));
        try (KafkaConsumer<String, String> member =
                        tls.withPassword(token("pod"))
                                .consumer("group.id", "pods", "group.instance.id", "pod-0");
                Admin peer = tls.withPassword(token("peer")).admin();
                Admin operator = tls.withPassword(token("ops")).admin()) {
            member.subscribe(List.of("shop"));
            Deadline.await(
                    "it has joined",
                    () ->
                            member.poll(KafkaClients.POLL).isEmpty()
                                    && !member.assignment().isEmpty());

            assertThatThrownBy(() -> peer.removeMembersFromConsumerGroup("pods", pod).all().get())
                    .hasCauseInstanceOf(UnknownMemberIdException.class);
            operator.removeMembersFromConsumerGroup("pods", pod).all().get();
        }
    }

    @Test
    void clientsWithAndWithoutTlsShareThePortWhileAClusterIsBeingSecured(@TempDir Path other)
            throws Exception {
        HostPort address = FreePorts.next();
        try (SecuredNode both =
                SecuredNode.start(
                        other,
                        NodeProcess.SHORT_LIVED,
                        "kafka.listen=" + address,
                        "security.mode=prefer")) {
            both.createTopics("shop");
            both.allow("token:shop write topic:shop");
            KafkaClients plain = new KafkaClients(Map.of("bootstrap.servers", address.toString()));
            KafkaClients secured =
                    plain.withTls(both.administrator().tlsCa().orElseThrow())
                            .withPassword(text(both.token("shop")));
            try (var before = plain.producer();
                    var after = secured.producer()) {
                assertThat(
                                before.send(new ProducerRecord<>("shop", 0, null, "plain"))
                                        .get()
                                        .offset())
                        .isZero();
                assertThat(
                                after.send(new ProducerRecord<>("shop", 0, null, "secured"))
                                        .get()
                                        .offset())
                        .isOne();
            }
        }
    }

    @Test
    void aTokensConnectionEndsWhenAUserTakesItsName() throws Exception {
        try (Admin admin = tls.withPassword(token("namesake")).admin()) {
            admin.listTopics().names().get();

            var _ = node.user("namesake");

            Deadline.await(
                    "the idle connection is closed",
                    () ->
                            gateway.log()
                                    .lines()
                                    .anyMatch(line ->
                                            line.contains("closed the connection")
                                                    && line.contains("is a user with a password")));
        }
    }

    @Test
    void aMemberThatLosesItsPermissionIsRemoved() throws Exception {
        node.createTopics("quiet");
        node.allow(
                "token:a read topic:quiet",
                "token:a read group:both",
                "token:b read topic:quiet",
                "token:b read group:both",
                "token:b describe group:both");
        try (KafkaConsumer<String, String> first =
                        tls.withPassword(token("a")).consumer("group.id", "both");
                KafkaConsumer<String, String> second =
                        tls.withPassword(token("b")).consumer("group.id", "both")) {
            List.of(first, second).forEach(member -> member.subscribe(List.of("quiet")));
            Deadline.await(
                    "both are members",
                    () ->
                            first.poll(KafkaClients.POLL).isEmpty()
                                    && second.poll(KafkaClients.POLL).isEmpty()
                                    && node.admin().listGroups("both").get().stream()
                                            .anyMatch(group -> group.memberCount() == 2));
            node.revoke("token:b read group:both");
            assertThatThrownBy(() -> KafkaClients.read(second, 1))
                    .isInstanceOf(GroupAuthorizationException.class);
        }
    }

    @Test
    void aBearerTokenIsSentAgainBeforeItExpires() throws Exception {
        // Every token is brief, because the client may get its second one before it connects.
        Callable<String> issuer = () -> text(node.token("brief", Instant.now().plusSeconds(8)));
        node.createTopics("renewed");
        node.allow("token:brief write topic:renewed");
        KafkaClients brief =
                tls.with(
                        "sasl.mechanism",
                        "OAUTHBEARER",
                        "sasl.login.callback.handler.class",
                        IssuedTokens.class,
                        IssuedTokens.ISSUER,
                        issuer,
                        "sasl.login.refresh.min.period.seconds",
                        "1",
                        "sasl.login.refresh.buffer.seconds",
                        "4",
                        "sasl.jaas.config",
                        "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;");

        try (KafkaProducer<String, String> producer = brief.producer()) {
            Deadline.await(
                    "the connection has authenticated again",
                    () ->
                            producer.send(new ProducerRecord<>("renewed", "tick")).get().hasOffset()
                                    && KafkaClients.metric(
                                                    producer, "successful-reauthentication-total")
                                            > 0);
            assertThat(producer.send(new ProducerRecord<>("renewed", "tock")).get().hasOffset())
                    .isTrue();
        }
    }

    @Test
    void aClientWithoutAValidTokenGetsNothing() throws Exception {
        try (Admin forged = tls.withPassword("forged").admin()) {
            assertThatThrownBy(() -> forged.listTopics().names().get())
                    .hasCauseInstanceOf(SaslAuthenticationException.class);
        }
        Admin anonymous = tls.with("security.protocol", "SSL").admin();
        try {
            Future<Set<String>> names = anonymous.listTopics().names();
            Deadline.await(
                    "it is refused",
                    () -> gateway.log().contains("needs security.protocol=SASL_SSL"));
            assertThat(names).isNotDone();
        } finally {
            anonymous.close(Duration.ZERO);
        }
    }

    private static KafkaClients inNode() {
        return tls.with("bootstrap.servers", IN_NODE.toString());
    }

    @Test
    void aRequestThatWaitsForAQuotaIsDroppedIfItsProducerHasLeft() throws Exception {
        String password = addThrottledUser("paced", 10_000);
        var large = Requests.batch(Requests.record("k", "v".repeat(20_000)));
        var small = Requests.batch(Requests.record("k", "v"));
        try (Wire staying = new Wire(MESH)) {
            try (Wire leaving = new Wire(MESH)) {
                for (Wire each : List.of(leaving, staying)) {
                    assertThat(RequestWalkTests.signIn(each, "paced", password))
                            .isEqualTo(Errors.NONE);
                }
                Requests.done(
                        leaving.call(ApiKeys.PRODUCE, 9, Requests.produce("paced", 0, -1, large)));
                leaving.send(ApiKeys.PRODUCE, 9, Requests.produce("paced", 0, -1, small));
            }
            // The first of these earns a longer pause than the other connection has.
            Requests.done(
                    staying.call(ApiKeys.PRODUCE, 9, Requests.produce("paced", 0, -1, large)));
            var last =
                    Requests.done(
                            staying.call(
                                    ApiKeys.PRODUCE, 9, Requests.produce("paced", 0, -1, small)));

            assertThat(last.findValue("base_offset").asLong()).isEqualTo(2);
        } finally {
            setQuota("paced", 0);
        }
    }

    /** KafkaJS keeps its connection when it sends a request again, and so may a proxy. */
    @Test
    void aWriteIsNotStoredIfItsTimeoutHasPassedDuringThePausesOfAQuota() throws Exception {
        String password = addThrottledUser("late", 10_000);
        var write =
                Requests.produce(
                        "late", 0, -1, Requests.batch(Requests.record("k", "v".repeat(5_000))));
        write.put("timeout_ms", 1_500);
        try (Wire late = new Wire(MESH);
                Wire next = new Wire(MESH)) {
            for (Wire each : List.of(late, next)) {
                assertThat(RequestWalkTests.signIn(each, "late", password)).isEqualTo(Errors.NONE);
            }
            // No single pause is as long as the timeout.
            for (int i = 0; i < 12; i++) {
                late.send(ApiKeys.PRODUCE, 9, write);
            }
            List<JsonNode> answers = new ArrayList<>();

            assertThatThrownBy(
                            () -> {
                                while (answers.size() < 12) {
                                    answers.add(Requests.done(late.receive(ApiKeys.PRODUCE, 9)));
                                }
                            })
                    .isInstanceOf(EOFException.class);
            assertThat(Requests.offset(next, "late", 0, Requests.LATEST)).isEqualTo(answers.size());
        } finally {
            setQuota("late", 0);
        }
    }

    @Test
    void librdkafkaKeepsItsConnectionBeyondTheTimeoutInItsWrites() throws Exception {
        String password = addThrottledUser("patient", 10_000);
        var batch = Requests.batch(Requests.record("k", "v".repeat(5_000)));
        var write = Requests.produce("patient", 0, -1, batch);
        write.put("timeout_ms", 500);
        try (Wire wire = new Wire(MESH)) {
            wire.call(
                    ApiKeys.API_VERSIONS,
                    3,
                    Wire.fields(
                            "client_software_name",
                            "confluent-kafka-python",
                            "client_software_version",
                            "1"));
            assertThat(RequestWalkTests.signIn(wire, "patient", password)).isEqualTo(Errors.NONE);
            for (int i = 0; i < 8; i++) {
                wire.send(ApiKeys.PRODUCE, 9, write);
            }
            for (int i = 0; i < 8; i++) {
                Requests.done(wire.receive(ApiKeys.PRODUCE, 9));
            }

            assertThat(Requests.offset(wire, "patient", 0, Requests.LATEST)).isEqualTo(8);
        } finally {
            setQuota("patient", 0);
        }
    }

    @Test
    void aProducerThatAlwaysHasWritesInFlightKeepsItsConnectionUnderAQuota() throws Exception {
        KafkaClients busy = inNode().withUser("PLAIN", "busy", addThrottledUser("busy", 100_000));
        try (var producer =
                busy.producer("enable.idempotence", false, "request.timeout.ms", 4_000)) {
            for (int i = 0; i < 70; i++) {
                var _ = producer.send(new ProducerRecord<>("busy", 0, null, "v".repeat(10_000)));
            }
            producer.flush();

            assertThat(KafkaClients.metric(producer, "produce-throttle-time-max")).isPositive();
            assertThat(KafkaClients.metric(producer, "record-retry-total")).isZero();
            assertThat(KafkaClients.metric(producer, "record-error-total")).isZero();
        } finally {
            setQuota("busy", 0);
        }
    }

    /** Returns the password of a new user, who has a topic of its name. */
    private static String addThrottledUser(String name, int bytesPerSecond) throws Exception {
        node.createTopics(name);
        node.allow("token:%s admin topic:%1$s".formatted(name));
        setQuota(name, bytesPerSecond);
        return node.addUser(name);
    }

    private static void setQuota(String user, int bytesPerSecond) {
        Quota quota = new Quota(NamePattern.parse("token:" + user), bytesPerSecond, 0, 0);
        node.admin().alterAccess(AccessChange.set(quota)).join();
    }

    @Nested
    class Users extends KafkaUserTests {
        Users() {
            super(SecuredGatewayIT.node, SecuredGatewayIT.inNode(), tls, MESH);
        }
    }

    @Nested
    class Access extends KafkaAccessTests {
        Access() {
            super(SecuredGatewayIT.node, inNode());
        }
    }

    @Nested
    class EveryRequest extends RequestWalkTests {
        EveryRequest() {
            super(SecuredGatewayIT.node, MESH);
        }
    }
}
