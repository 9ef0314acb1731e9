// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.taffrail.broker.testing.FakeClusterView;
import io.taffrail.broker.transport.peer.PeerChannels;
import io.taffrail.model.cluster.MetadataChange;
import io.taffrail.testsupport.TestImages;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Broker 1 has started, and broker 2 runs. Calls complete on the caller's thread. */
class PeerReachabilityCheckTest {
    private final String network = UUID.randomUUID().toString();
    private final FakeClusterView cluster = new FakeClusterView();
    private final List<Server> servers = new ArrayList<>();
    private final PeerChannels peers =
            new PeerChannels(address ->
                    InProcessChannelBuilder.forName(network + address.host())
                            .directExecutor()
                            .build());
    private final PeerReachabilityCheck reach = new PeerReachabilityCheck(1, cluster, peers);

    @BeforeEach
    void register() {
        cluster.apply(TestImages.broker(1, "one"), TestImages.broker(2, "two"));
    }

    @AfterEach
    void stop() {
        peers.close();
        servers.forEach(Server::shutdownNow);
    }

    private Server serve(String host, ServerServiceDefinition... services) throws IOException {
        servers.add(
                InProcessServerBuilder.forName(network + host)
                        .directExecutor()
                        .addServices(List.of(services))
                        .build()
                        .start());
        return servers.get(servers.size() - 1);
    }

    private Server serve(String host, int brokerId) throws IOException {
        return serve(host, new PeerMethods(brokerId, cluster, peers).service());
    }

    @Test
    void waitsWhileItsNameLeadsToNothingOrToAnotherBroker() throws IOException {
        serve("two", 2);
        assertThat(reach.check())
                .contains(
                        "broker 2 has not reached this broker yet: it gets no answer at one:9650");

        Server stranger = serve("one", 3);
        assertThat(reach.check()).get().asString().endsWith("it finds another node at one:9650");

        stranger.shutdownNow();
        serve("one", 1);
        assertThat(reach.check()).as("the check that asks").isPresent();
        assertThat(reach.check()).isEmpty();
    }

    @Test
    void doesNotWaitForAFencedBrokerNorAgainAfterItsReturn() {
        assertThat(reach.check()).isPresent();

        cluster.apply(
                new MetadataChange.BrokerChanged(
                        cluster.image().broker(2).orElseThrow().withFenced(true)));
        assertThat(reach.check()).isEmpty();

        cluster.apply(TestImages.broker(2, "two"));
        assertThat(reach.check()).isEmpty();
    }
}
