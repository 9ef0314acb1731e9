// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.StatusException;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.DescribeCallerRequest;
import io.taffrail.api.v1.SignInRequest;
import io.taffrail.api.v1.SignInServiceGrpc;
import io.taffrail.client.ClientSettings;
import io.taffrail.client.connection.ClusterConnection;
import io.taffrail.client.connection.ConnectionPurpose;
import io.taffrail.model.Clock;
import io.taffrail.node.NodeProcess;
import io.taffrail.testsupport.FreePorts;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node that cannot know its users yet gives errors that clients retry (U7, B25). */
@Tag("processes")
class EarlySignInIT {
    @TempDir private Path folder;

    @Test
    void anEmptyClusterWithBackupsRefusesNobodyForGoodUntilItHasARule() throws Exception {
        try (SecuredNode node =
                SecuredNode.start(
                        folder,
                        List.of(),
                        "tier.store=" + Files.createDirectory(folder.resolve("store")),
                        "backup.interval.ms=1h")) {
            ManagedChannel anonymous = node.channel(node.anonymous());
            var stranger = AdminServiceGrpc.newBlockingStub(node.channel(node.token("ada")));
            Runnable create =
                    () ->
                            stranger.createTopic(
                                    CreateTopicRequest.newBuilder().setTopic("t").build());

            assertThat(signIn(anonymous, "shop:password"))
                    .startsWith("UNAVAILABLE")
                    .contains("no users");
            assertThatThrownBy(create::run)
                    .hasMessageStartingWith("UNAVAILABLE")
                    .hasMessageContaining("no access rules");

            assertThat(
                            stranger.describeCaller(DescribeCallerRequest.getDefaultInstance())
                                    .getPrincipal())
                    .isEqualTo("token:ada");

            node.allow("token:bob read topic:t");

            assertThat(signIn(anonymous, "shop:password")).contains("password is wrong");
            assertThatThrownBy(create::run).hasMessageStartingWith("PERMISSION_DENIED");
        }
    }

    @Test
    void aBrokerWithoutMetadataSignsNobodyIn() throws Exception {
        SecurityFiles security = SecurityFiles.create(folder);
        List<String> sets = new ArrayList<>(security.settings());
        sets.addAll(
                List.of(
                        "roles=broker",
                        "controllers=9@" + FreePorts.next() + ":" + FreePorts.next().port()));
        try (NodeProcess process = NodeProcess.prepare(folder, List.of(), sets);
                ClusterConnection connection =
                        new ClusterConnection(
                                ClientSettings.of(process.api().toString())
                                        .withCredentials(security.administrator()),
                                Clock.SYSTEM)) {
            process.launch();
            process.awaitServing();
            ManagedChannel channel =
                    connection.channels().channel(process.api(), ConnectionPurpose.CONTROL);

            for (String token :
                    List.of(
                            "shop:password",
                            security.token("ada", Instant.now().plusSeconds(600)))) {
                assertThat(signIn(channel, token))
                        .startsWith("UNAVAILABLE")
                        .contains("has not read the cluster's metadata");
            }
        }
    }

    /** Returns the error, or the principal. */
    private static String signIn(ManagedChannel channel, String token) throws Exception {
        var call = SignInServiceGrpc.newBlockingV2Stub(channel).signIn();
        try {
            call.write(SignInRequest.newBuilder().setToken(token).build());
            return call.read().getPrincipal();
        } catch (StatusException e) {
            return e.getMessage();
        }
    }
}
