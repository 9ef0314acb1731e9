// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller;

import io.grpc.netty.NettyChannelBuilder;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.model.cluster.DirectoryId;
import io.taffrail.model.cluster.ReplicaLimits;
import io.taffrail.model.config.TopicDefaults;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/** Settings of a single controller, on a port that the system chooses. */
public final class TestSettings {
    public static final DirectoryId DIRECTORY = new DirectoryId(new UUID(1, 2));

    private TestSettings() {}

    /** Returns an environment with the system's clock and real connections. */
    public static ControllerEnvironment environment(Consumer<String> onDeath) {
        return new ControllerEnvironment(
                Clock.SYSTEM,
                address ->
                        NettyChannelBuilder.forAddress(address.host(), address.port())
                                .usePlaintext()
                                .build(),
                new TestHome(),
                onDeath,
                Optional.empty());
    }

    public static ControllerSettings alone(Path folder) {
        return alone(folder, 1, 20_000);
    }

    public static ControllerSettings alone(Path folder, int nodeId, long snapshotThreshold) {
        HostPort any = new HostPort("127.0.0.1", 0);
        return new ControllerSettings(
                nodeId,
                DIRECTORY,
                Optional.empty(),
                folder.resolve("raft"),
                any,
                List.of(new ControllerPeer(nodeId, any, new HostPort("127.0.0.1", 9650))),
                Duration.ofMillis(500),
                TopicDefaults.BUILT_IN,
                1,
                0,
                Duration.ofSeconds(3),
                Duration.ofMillis(500),
                snapshotThreshold,
                false,
                ReplicaLimits.fitting(768 << 20, 256 << 20),
                "test");
    }
}
