// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.GroupServiceGrpc;
import io.taffrail.api.v1.LogServiceGrpc;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Generated stubs for each broker of a cluster, for clients that know only one broker. */
public final class BrokerStubs implements AutoCloseable {
    private static final long DEADLINE_SECONDS = 60;

    private final ClusterProcesses cluster;
    private final Map<Integer, ManagedChannel> channels = new HashMap<>();

    public BrokerStubs(ClusterProcesses cluster) {
        this.cluster = cluster;
    }

    public LogServiceGrpc.LogServiceBlockingStub log(int broker) {
        return LogServiceGrpc.newBlockingStub(channel(broker))
                .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    }

    public AdminServiceGrpc.AdminServiceBlockingStub admin(int broker) {
        return AdminServiceGrpc.newBlockingStub(channel(broker))
                .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    }

    public GroupServiceGrpc.GroupServiceBlockingStub groups(int broker) {
        return GroupServiceGrpc.newBlockingStub(channel(broker))
                .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
    }

    public ManagedChannel channel(int broker) {
        return channels.computeIfAbsent(
                broker,
                id -> {
                    var api = cluster.node(id).api();
                    return NettyChannelBuilder.forAddress(api.host(), api.port())
                            .usePlaintext()
                            .build();
                });
    }

    @Override
    public void close() {
        channels.values().forEach(ManagedChannel::shutdownNow);
    }
}
