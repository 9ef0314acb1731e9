// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import static io.taffrail.client.TaffrailClient.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.grpc.Channel;
import io.taffrail.api.AccessTranslator;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.DescribeAccessRequest;
import io.taffrail.client.Admin;
import io.taffrail.client.Credentials;
import io.taffrail.client.admin.UserDescription;
import io.taffrail.model.HostPort;
import io.taffrail.model.access.AccessChange;
import io.taffrail.model.access.AccessRule;
import io.taffrail.model.access.KafkaAcl;
import io.taffrail.model.access.NamePattern;
import io.taffrail.model.access.User;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.ReleasedBuild;
import io.taffrail.node.security.SecuredNode;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.AdminClient;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Users in {@link ReleasedData}. Kafka's admin client has created one, with an ACL, and they are in
 * the controller's snapshot. {@code user create} has created the other, which is only in the log.
 */
final class RecordedUsers {
    private static final String OF_KAFKA = "streams";
    private static final String OF_COMMAND = "shop";
    private static final String PASSWORD = "recorded-password";

    /** Rules of both users. The first stands for the ACL. */
    static final List<AccessRule> RULES =
            List.of(
                    AccessRule.parse(
                            "token:" + OF_KAFKA, "describe", "topic:" + ReleasedData.PLAIN),
                    AccessRule.parse(
                            "token:" + OF_COMMAND, "write", "topic:" + ReleasedData.PLAIN));

    private RecordedUsers() {}

    /** Runs the released node with TLS for a moment, because it refuses Kafka's ACLs otherwise. */
    static void writeWithKafkasTools(Path folder, ReleasedBuild released) throws Exception {
        HostPort address = FreePorts.next();
        List<String> program = released.java();
        try (SecuredNode node =
                SecuredNode.start(
                        folder,
                        sets -> {
                            NodeProcess process =
                                    NodeProcess.prepare(folder, sets.toArray(String[]::new));
                            process.set("disk.reserve.bytes=0");
                            process.set("kafka.listen=" + address);
                            process.use(program);
                            return process;
                        })) {
            try (AdminClient kafka = AdminClient.create(settings(address, node.administrator()))) {
                ScramCredentialInfo scram =
                        new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 8192);
                kafka.alterUserScramCredentials(
                                List.of(
                                        new UserScramCredentialUpsertion(
                                                OF_KAFKA, scram, PASSWORD)))
                        .all()
                        .get();
                AclBinding acl =
                        new AclBinding(
                                new ResourcePattern(
                                        ResourceType.TOPIC,
                                        ReleasedData.PLAIN,
                                        PatternType.LITERAL),
                                new AccessControlEntry(
                                        "User:" + OF_KAFKA,
                                        "*",
                                        AclOperation.DESCRIBE_CONFIGS,
                                        AclPermissionType.ALLOW));
                kafka.createAcls(List.of(acl)).all().get();
            }
            assertThat(node.process().terminate()).isZero();
        }
    }

    private static Map<String, Object> settings(HostPort address, Credentials files)
            throws IOException {
        return Map.of(
                "bootstrap.servers", address.toString(),
                "security.protocol", "SSL",
                "ssl.truststore.type", "PEM",
                "ssl.truststore.location", files.tlsCa().orElseThrow().toString(),
                "ssl.keystore.type", "PEM",
                "ssl.keystore.certificate.chain", Files.readString(files.tlsCert().orElseThrow()),
                "ssl.keystore.key", Files.readString(files.tlsKey().orElseThrow()));
    }

    static void writeWithCommand(NodeProcess node, ReleasedBuild released) throws Exception {
        Path file = Files.writeString(node.data().resolveSibling("password"), PASSWORD);
        ReleasedBuild.Outcome outcome =
                released.run(
                        node.api(),
                        "user",
                        "create",
                        OF_COMMAND,
                        "--write=" + ReleasedData.PLAIN,
                        "--password-file=" + file);
        assertThat(outcome.exitCode()).as(outcome.out()).isZero();
    }

    static void check(Admin admin, Channel channel) {
        assertThat(await(admin.listUsers()))
                .map(UserDescription::name, UserDescription::mechanisms)
                .containsExactly(
                        tuple(OF_COMMAND, List.of("SCRAM-SHA-256", "SCRAM-SHA-512")),
                        tuple(OF_KAFKA, List.of("SCRAM-SHA-512")));
        assertThat(await(admin.describeAccess()).rules()).containsAll(RULES);
        DescribeAccessRequest withAcls =
                DescribeAccessRequest.newBuilder().setSeparateKafkaAcls(true).build();
        assertThat(
                        AdminServiceGrpc.newBlockingStub(channel)
                                .describeAccess(withAcls)
                                .getKafkaAclsList())
                .containsExactly(AccessTranslator.toProto(acl("DESCRIBE_CONFIGS")));
    }

    private static KafkaAcl acl(String operation) {
        return new KafkaAcl(
                User.principalOf(OF_KAFKA),
                "TOPIC",
                NamePattern.parse(ReleasedData.PLAIN),
                operation);
    }

    /**
     * Checks that a tool can repeat the stored ACL before the upgrade is finalized, but add none.
     */
    static void addAcls(Admin admin) {
        await(admin.alterAccess(AccessChange.ofAcls(List.of(acl("DESCRIBE_CONFIGS")), List.of())));
        AccessChange further = AccessChange.ofAcls(List.of(acl("ALTER")), List.of());
        assertThatThrownBy(() -> await(admin.alterAccess(further)))
                .hasMessageContaining("taffrail cluster finalize");
    }

    /** Checks that each user gets in with its password and no other, and has its rule. */
    static void signIn(SecuredNode node, Path folder) throws IOException {
        for (String user : List.of(OF_KAFKA, OF_COMMAND)) {
            Admin own = signIn(node, folder.resolve(user), user + ":" + PASSWORD);
            assertThat(await(own.describeCaller()).principal()).isEqualTo("token:" + user);
            assertThat(await(own.describeTopic(ReleasedData.PLAIN)).partitions()).isNotEmpty();
            assertThatThrownBy(() -> await(own.describeTopic(ReleasedData.COMPRESSED)))
                    .hasMessageContaining("lacks the permission");
        }
        Admin guesser = signIn(node, folder.resolve("guesser"), OF_COMMAND + ":another-password");
        assertThatThrownBy(() -> await(guesser.describeCaller())).hasMessageContaining("password");
    }

    private static Admin signIn(SecuredNode node, Path file, String token) throws IOException {
        return node.client(node.anonymous().withTokenFile(Files.writeString(file, token))).admin();
    }
}
