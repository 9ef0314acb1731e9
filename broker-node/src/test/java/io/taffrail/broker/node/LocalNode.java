// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import io.grpc.ManagedChannel;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.CreateTopicRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.broker.node.config.NodeConfig;
import io.taffrail.broker.state.directory.HostMachine;
import io.taffrail.broker.testing.Eventually;
import io.taffrail.broker.transport.peer.NettyChannelFactory;
import io.taffrail.logstore.files.FileSystem;
import io.taffrail.model.Clock;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Whole node in this process, with one connection to it. */
record LocalNode(Node node, ManagedChannel channel) implements AutoCloseable {
    static LocalNode start(Path folder, FileSystem files, String... more) throws Exception {
        List<String> settings =
                new ArrayList<>(
                        List.of(
                                "data.dir=" + folder,
                                "api.listen=127.0.0.1:0",
                                "http.listen=127.0.0.1:0",
                                "raft.listen=127.0.0.1:0",
                                "disk.reserve.bytes=0",
                                "api.stop.grace.ms=0"));
        settings.addAll(List.of(more));
        Node node =
                Node.start(
                        NodeConfig.load(Optional.empty(), Map.of(), settings),
                        new NodeEnvironment(
                                files, HostMachine.LOCAL, Clock.SYSTEM, new NettyChannelFactory()),
                        why -> {});
        Eventually.until("the node is ready", () -> node.notReadyReasons().isEmpty());
        return new LocalNode(node, new NettyChannelFactory().open(node.apiAddress()));
    }

    void createTopic(String topic, int partitions) {
        var _ =
                AdminServiceGrpc.newBlockingStub(channel)
                        .createTopic(
                                CreateTopicRequest.newBuilder()
                                        .setTopic(topic)
                                        .setPartitionCount(partitions)
                                        .build());
    }

    LogServiceGrpc.LogServiceBlockingV2Stub log() {
        return LogServiceGrpc.newBlockingV2Stub(channel).withDeadlineAfter(60, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        channel.shutdownNow();
        node.close();
    }
}
