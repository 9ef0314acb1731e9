// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.BindableService;
import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.state.directory.DataDirectory;
import io.taffrail.controller.decide.ControllerState;
import io.taffrail.controller.decide.MetadataCommand;
import io.taffrail.controller.quorum.RaftPeerName;
import io.taffrail.controller.ratis.StoppedControllerState;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.logstore.files.SmallFile;
import io.taffrail.logstore.recovery.CleanShutdownMarker;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.Endpoint;
import io.taffrail.model.cluster.FeatureLevel;
import io.taffrail.model.cluster.MetadataVersion;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which starts are refused beside older nodes, and that they leave no trace (P31). */
class MigrationCheckTest {
    private static final UUID CLUSTER = new UUID(7, 7);

    private final FileSystem files = new NioFileSystem();
    private final List<Server> servers = new ArrayList<>();
    @TempDir private Path data;
    private DirectoryId directoryId;

    @AfterEach
    void stopServers() {
        servers.forEach(Server::shutdownNow);
    }

    @Test
    void aBrokerBesideAnOlderControllerIsRefusedWithTheSteps() throws Exception {
        stoppedCleanlyAt(4);
        HostPort older = serve();
        NodeConfig config = brokerOf(serve(MigrationCheck.service()), older, FreePorts.next());

        assertRefused(config, "these nodes still run an older version: node 2 at " + older + ". ");
    }

    @Test
    void theOnlyControllerIsRefusedBesideAnOlderBroker() throws Exception {
        stoppedCleanlyAt(1);
        HostPort older = serve();
        rememberBroker(5, older);

        assertRefused(
                config(),
                "has feature level 1, and was not changed: these nodes still run an older version: node 5 at "
                        + older);
    }

    @Test
    void newAndStoppedNodesAreNoObstacle() throws Exception {
        stoppedCleanlyAt(4);
        assertPasses(brokerOf(serve(MigrationCheck.service()), FreePorts.next(), FreePorts.next()));
    }

    @Test
    void dataOfTheLatestReleaseStartsBesideIt() throws Exception {
        stoppedCleanlyAt(FeatureLevel.SERVED);
        assertPasses(brokerOf(serve(), serve(), serve()));
    }

    private void assertPasses(NodeConfig config) {
        assertThatCode(new MigrationCheck(config, NodeEnvironment.LOCAL)::run)
                .doesNotThrowAnyException();
    }

    private void assertRefused(NodeConfig config, String reason) throws IOException {
        Map<Path, String> before = content();
        assertThatThrownBy(() -> Node.start(config, NodeEnvironment.LOCAL, why -> {}).close())
                .isInstanceOf(NodeStartException.class)
                .hasMessageContaining(reason)
                .hasMessageContaining("stop all nodes, copy their data directories");
        assertThat(content()).isEqualTo(before);
    }

    private Map<Path, String> content() throws IOException {
        Map<Path, String> content = new TreeMap<>();
        try (Stream<Path> all = Files.walk(data)) {
            for (Path path : all.toList()) {
                String bytes =
                        Files.isDirectory(path) ? "" : Arrays.toString(Files.readAllBytes(path));
                content.put(path, Files.getLastModifiedTime(path) + bytes);
            }
        }
        return content;
    }

    private void stoppedCleanlyAt(int featureLevel) throws IOException {
        try (DataDirectory directory = DataDirectory.open(files, data, 0)) {
            directoryId = directory.directoryId();
            directory.writeCleanMark(new CleanShutdownMarker(1, Map.of()));
        }
        new SmallFile(files, data.resolve("node.properties"), "taffrail-node 1")
                .replace(
                        List.of(
                                "format_version " + featureLevel,
                                "node_id 0",
                                "directory_id " + directoryId,
                                "cluster_id " + CLUSTER));
    }

    private void rememberBroker(int id, HostPort api) throws IOException {
        MetadataCommand.DirectoryClaim disk =
                new MetadataCommand.DirectoryClaim(
                        DirectoryId.random(), OptionalLong.empty(), OptionalLong.empty(), false);
        MetadataCommand register =
                new MetadataCommand.RegisterBroker(
                        id,
                        UUID.randomUUID(),
                        List.of(new Endpoint(Endpoint.Kind.API, api)),
                        Optional.empty(),
                        List.of(disk),
                        1,
                        1,
                        "old",
                        false,
                        OptionalLong.empty());
        MetadataVersion at = new MetadataVersion(1, 1);
        ControllerState empty = ControllerState.EMPTY;
        StoppedControllerState.write(
                data.resolve("raft"),
                CLUSTER,
                new RaftPeerName(0, directoryId),
                empty.after(empty.decide(register, at, 1), at));
    }

    /** Starts a server. Without services, it answers as an older node does. */
    private HostPort serve(BindableService... services) throws IOException {
        NettyServerBuilder builder =
                NettyServerBuilder.forAddress(
                        new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        Arrays.stream(services).forEach(builder::addService);
        Server server = builder.build().start();
        servers.add(server);
        return new HostPort("127.0.0.1", server.getPort());
    }

    /** Returns the configuration of a broker whose controllers have the ids 1, 2, and so on. */
    private NodeConfig brokerOf(HostPort... controllers) throws Exception {
        List<String> listed = new ArrayList<>();
        for (HostPort api : controllers) {
            listed.add((listed.size() + 1) + "@" + FreePorts.next() + ":" + api.port());
        }
        return config("roles=broker", "controllers=" + String.join(",", listed));
    }

    private NodeConfig config(String... more) throws Exception {
        List<String> sets = new ArrayList<>(List.of(more));
        sets.addAll(List.of("node.id=0", "data.dir=" + data));
        for (String port : List.of("api", "raft", "http")) {
            sets.add(port + ".listen=" + FreePorts.next());
        }
        return NodeConfig.load(Optional.empty(), Map.of(), sets);
    }
}
