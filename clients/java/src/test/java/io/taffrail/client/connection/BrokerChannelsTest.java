// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.taffrail.api.v1.AdminServiceGrpc;
import io.taffrail.api.v1.ListTopicsRequest;
import io.taffrail.client.ClientSettings;
import io.taffrail.model.Clock;
import io.taffrail.model.HostPort;
import io.taffrail.testsupport.FreePorts;
import io.taffrail.testsupport.SilentPort;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class BrokerChannelsTest {
    private final ClientTimer timer = new ClientTimer();

    @AfterEach
    void stop() {
        timer.shutdownNow();
    }

    @Test
    void aWaitingCallReachesABrokerThatIsBack() throws Exception {
        HostPort address = FreePorts.next();
        try (SilentPort old = new SilentPort(address);
                BrokerChannels channels =
                        new BrokerChannels(
                                ClientSettings.of(address.toString()), Clock.SYSTEM, timer)) {
            var answer =
                    AdminServiceGrpc.newFutureStub(channels.channel(address, Traffic.CONTROL))
                            .listTopics(ListTopicsRequest.getDefaultInstance());
            old.holdOneAndLeave();
            Server server = NettyServerBuilder.forAddress(old.socketAddress()).build().start();
            try {
                channels.forgive(address);

                assertThat(answer)
                        .failsWithin(30, TimeUnit.SECONDS)
                        .withThrowableOfType(ExecutionException.class)
                        .withMessageContaining("UNIMPLEMENTED"); // the new server's answer
            } finally {
                server.shutdownNow().awaitTermination(10, TimeUnit.SECONDS);
            }
        }
    }
}
