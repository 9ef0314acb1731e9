// SPDX-License-Identifier: Apache-2.0
package io.taffrail.gateway;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.Quota;
import io.taffrail.node.security.SecuredNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialDeletion;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.TopicCollection;
import org.apache.kafka.common.TopicPartitionReplica;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.LogDirNotFoundException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests of Kafka's requests for ACLs, users and quotas (A1 to A3). */
abstract class KafkaAccessTests {
    private static final ResourcePattern SHOP =
            new ResourcePattern(ResourceType.TOPIC, "shop", PatternType.LITERAL);
    private final SecuredNode node;
    private final KafkaClients clients;
    private Admin admin;

    KafkaAccessTests(SecuredNode node, KafkaClients clients) {
        this.node = node;
        this.clients = clients;
    }

    @BeforeEach
    void open() throws IOException {
        admin = clients.withCertificate(node.administrator()).admin();
    }

    @AfterEach
    void close() {
        admin.close();
    }

    private static AclBinding allow(String user, AclOperation operation, ResourcePattern resource) {
        return new AclBinding(
                resource,
                new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
    }

    private Collection<AclBinding> aclsOf(String user) throws Exception {
        return admin.describeAcls(
                        new AclBindingFilter(
                                ResourcePatternFilter.ANY,
                                new AccessControlEntryFilter(
                                        "User:" + user,
                                        null,
                                        AclOperation.ANY,
                                        AclPermissionType.ANY)))
                .values()
                .get();
    }

    private List<String> rulesOf(String user) {
        return node.admin().describeAccess().join().rightsOf("token:" + user).covering().stream()
                .map(rule -> rule.operation() + " " + rule.resource())
                .toList();
    }

    @Test
    void anAclReadsBackAsWrittenAndIsRemovedAlone() throws Exception {
        AclBinding describe = allow("tool", AclOperation.DESCRIBE, SHOP);
        List<AclBinding> others =
                List.of(
                        allow("tool", AclOperation.DESCRIBE_CONFIGS, SHOP),
                        allow(
                                "tool",
                                AclOperation.READ,
                                new ResourcePattern(
                                        ResourceType.GROUP, "g-", PatternType.PREFIXED)),
                        allow(
                                "tool",
                                AclOperation.WRITE,
                                new ResourcePattern(
                                        ResourceType.TRANSACTIONAL_ID, "*", PatternType.LITERAL)),
                        allow(
                                "tool",
                                AclOperation.IDEMPOTENT_WRITE,
                                new ResourcePattern(
                                        ResourceType.CLUSTER,
                                        "kafka-cluster",
                                        PatternType.LITERAL)));
        admin.createAcls(others).all().get();
        admin.createAcls(List.of(describe)).all().get();

        assertThat(admin.deleteAcls(List.of(describe.toFilter())).all().get())
                .containsExactly(describe);

        assertThat(aclsOf("tool")).containsExactlyInAnyOrderElementsOf(others);
        assertThat(rulesOf("tool"))
                .containsExactlyInAnyOrder(
                        "describe topic:shop", "read group:g-*", "write group:*");
    }

    /** librdkafka's members of the newer group protocol ask for their topics so. */
    @Test
    void aTopicIsDescribedByItsIdWithTheRightToItsName() throws Exception {
        node.createTopics("by-id", "by-id-hidden");
        node.allow("token:by-id read topic:by-id");
        List<Uuid> ids = new ArrayList<>();
        for (String name : List.of("by-id", "by-id-hidden")) {
            ids.add(admin.describeTopics(List.of(name)).allTopicNames().get().get(name).topicId());
        }

        try (Admin reader =
                clients.withPassword(SecuredGatewayIT.text(node.token("by-id"))).admin()) {
            var found = reader.describeTopics(TopicCollection.ofTopicIds(ids)).topicIdValues();

            assertThat(found.get(ids.get(0)).get().name()).isEqualTo("by-id");
            assertThatThrownBy(found.get(ids.get(1))::get).hasMessageNotContaining("by-id-hidden");
        }
    }

    @Test
    void theOwnerOfATopicRemovesItsSettingsWithoutARightToTheCluster() throws Exception {
        node.createTopics("owned");
        node.allow("token:owner admin topic:owned");
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, "owned");
        ConfigEntry retention = new ConfigEntry("retention.ms", "-1");

        try (Admin owner =
                clients.withPassword(SecuredGatewayIT.text(node.token("owner"))).admin()) {
            for (var type : List.of(AlterConfigOp.OpType.SET, AlterConfigOp.OpType.DELETE)) {
                owner.incrementalAlterConfigs(
                                Map.of(topic, List.of(new AlterConfigOp(retention, type))))
                        .all()
                        .get();
            }
            assertThat(
                            owner.describeConfigs(List.of(topic))
                                    .all()
                                    .get()
                                    .get(topic)
                                    .get("retention.ms")
                                    .value())
                    .isEqualTo("604800000");
        }
    }

    @Test
    void aNewTopicsSettingsAreShownOnlyWithDescribeConfigs() throws Exception {
        ResourcePattern made =
                new ResourcePattern(ResourceType.TOPIC, "made-", PatternType.PREFIXED);
        ResourcePattern shown =
                new ResourcePattern(ResourceType.TOPIC, "made-shown", PatternType.LITERAL);
        admin.createAcls(
                        List.of(
                                allow("maker", AclOperation.CREATE, made),
                                allow("maker", AclOperation.DESCRIBE_CONFIGS, shown)))
                .all()
                .get();

        try (Admin maker =
                clients.withPassword(SecuredGatewayIT.text(node.token("maker"))).admin()) {
            var created =
                    maker.createTopics(
                            Stream.of("made-shown", "made-hidden")
                                    .map(name -> new NewTopic(name, 1, (short) 1))
                                    .toList());

            created.all().get();
            assertThat(created.config("made-shown").get().get("retention.ms")).isNotNull();
            assertThatThrownBy(created.config("made-hidden")::get)
                    .hasCauseInstanceOf(TopicAuthorizationException.class);
        }
        var direct = AdminServiceGrpc.newBlockingStub(node.channel(node.token("maker")));
        var wish = CreateTopicRequest.newBuilder().setTopic("made-direct");
        assertThat(direct.createTopic(wish.build()).getTopic().getConfigsList())
                .noneMatch(entry -> entry.getName().equals("retention.ms"));
        wish.setExistOk(true).putConfigs("cleanup.policy", "delete");
        assertThat(direct.createTopic(wish.build()).getWarning()).isEmpty();
        wish.putConfigs("retention.ms", "-1");
        for (String topic : List.of("made-direct", "made-never")) {
            assertThatThrownBy(() -> direct.createTopic(wish.setTopic(topic).build()))
                    .hasMessageContainingAll("PERMISSION_DENIED", "DescribeConfigs", "retention.ms")
                    .hasMessageNotContaining("604800000");
        }
        assertThatThrownBy(() -> direct.createTopic(wish.setTopic("made-shown").build()))
                .hasMessageContaining("keeps less");
    }

    @Test
    void ownRulesAreListedAndDeletedAsAcls() throws Exception {
        node.allow("token:native admin topic:shop");
        AclBinding all = allow("native", AclOperation.ALL, SHOP);

        assertThat(aclsOf("native")).containsExactly(all);
        admin.deleteAcls(List.of(all.toFilter())).all().get();
        assertThat(rulesOf("native")).isEmpty();
    }

    @Test
    void anAclThatCannotBeEnforcedIsRefusedAlone() throws Exception {
        AclBinding good = allow("mixed", AclOperation.READ, SHOP);
        List<AclBinding> bad =
                List.of(
                        new AclBinding(
                                SHOP,
                                new AccessControlEntry(
                                        "User:mixed",
                                        "*",
                                        AclOperation.WRITE,
                                        AclPermissionType.DENY)),
                        new AclBinding(
                                SHOP,
                                new AccessControlEntry(
                                        "User:mixed",
                                        "10.0.0.1",
                                        AclOperation.WRITE,
                                        AclPermissionType.ALLOW)),
                        allow(
                                "mixed",
                                AclOperation.WRITE,
                                new ResourcePattern(
                                        ResourceType.TOPIC, "sho*", PatternType.LITERAL)),
                        allow("CN=mixed", AclOperation.WRITE, SHOP));

        var results =
                admin.createAcls(Stream.concat(bad.stream(), Stream.of(good)).toList()).values();

        bad.forEach(acl ->
                assertThatThrownBy(() -> results.get(acl).get())
                        .hasCauseInstanceOf(InvalidRequestException.class));
        results.get(good).get();
        assertThat(rulesOf("mixed")).containsExactly("read topic:shop");
    }

    @Test
    void aUserOfKafkasToolsWorksWithBothProtocols() throws Exception {
        ScramCredentialInfo info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 8_192);
        admin.alterUserScramCredentials(
                        List.of(new UserScramCredentialUpsertion("moved", info, "from-kafka")))
                .all()
                .get();

        assertThat(
                        admin.describeUserScramCredentials(List.of("moved"))
                                .description("moved")
                                .get()
                                .credentialInfos())
                .containsExactly(info);
        assertThat(
                        node.client(node.anonymous().withTokenSource(() -> "moved:from-kafka"))
                                .admin()
                                .describeCaller()
                                .join()
                                .principal())
                .isEqualTo("token:moved");
        try (Admin own = clients.withUser("SCRAM-SHA-512", "moved", "from-kafka").admin()) {
            assertThat(own.listTopics().names().get()).isEmpty();
        }
        admin.alterUserScramCredentials(
                        List.of(new UserScramCredentialDeletion("moved", info.mechanism())))
                .all()
                .get();
        assertThat(node.admin().listUsers().join()).noneMatch(user -> user.name().equals("moved"));
    }

    @Test
    void aPlanMayNameTheDirectoryThatABrokerHasDescribed() throws Exception {
        TopicPartitionReplica replica = new TopicPartitionReplica("shop", 0, 0);
        String own =
                admin.describeLogDirs(List.of(0))
                        .descriptions()
                        .get(0)
                        .get()
                        .keySet()
                        .iterator()
                        .next();

        admin.alterReplicaLogDirs(Map.of(replica, own)).all().get();
        assertThatThrownBy(() -> admin.alterReplicaLogDirs(Map.of(replica, "/other")).all().get())
                .hasCauseInstanceOf(LogDirNotFoundException.class);
    }

    private void setQuota(String type, String key, Double value) throws Exception {
        admin.alterClientQuotas(
                        List.of(
                                new ClientQuotaAlteration(
                                        new ClientQuotaEntity(Map.of(type, "limited")),
                                        List.of(new ClientQuotaAlteration.Op(key, value)))))
                .all()
                .get();
    }

    @Test
    void theByteRatesOfAUserAreItsQuotaAndOthersAreRefused() throws Exception {
        setQuota("user", "producer_byte_rate", 1_000.0);
        setQuota("user", "consumer_byte_rate", 2_000.0);

        assertThatThrownBy(() -> setQuota("user", "request_percentage", 5.0))
                .hasCauseInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> setQuota("client-id", "producer_byte_rate", 5.0))
                .hasCauseInstanceOf(InvalidRequestException.class);
        assertThat(node.admin().describeAccess().join().quotas())
                .containsExactly(new Quota(NamePattern.parse("token:limited"), 1_000, 2_000, 0));
        setQuota("user", "producer_byte_rate", null);
        assertThat(admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get())
                .isEqualTo(
                        Map.of(
                                new ClientQuotaEntity(Map.of("user", "limited")),
                                Map.of("consumer_byte_rate", 2_000.0)));
    }
}
