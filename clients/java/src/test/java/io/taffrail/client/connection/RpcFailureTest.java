// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.taffrail.api.transport.SocketOptions;
import io.taffrail.api.v1.InitProducerRequest;
import io.taffrail.api.v1.LogServiceGrpc;
import io.taffrail.model.HostPort;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RpcFailureTest {
    @Test
    void aMessageLeavesOutTheHandlersOfNetty() {
        Status status =
                Status.UNAVAILABLE
                        .withDescription("io exception")
                        .augmentDescription("Channel Pipeline: [SslHandler#0, Tail#0]")
                        .withCause(new IOException("Connection reset"));

        assertThat(RpcFailure.of(status, null, new HostPort("broker", 9650)).message())
                .isEqualTo("io exception: Connection reset");
    }

    @Test
    void anAbandonedConnectionIsExplained() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            HostPort address = new HostPort("127.0.0.1", silent.getLocalPort());
            ManagedChannel channel = SocketOptions.channel(address, Optional.empty()).build();
            var answer =
                    LogServiceGrpc.newFutureStub(channel)
                            .initProducer(InitProducerRequest.getDefaultInstance());
            silent.setSoTimeout(60_000);
            Socket accepted = silent.accept();
            try (accepted) {
                channel.shutdownNow();

                assertThat(RpcFailure.of(catchThrowable(answer::get).getCause(), address).message())
                        .isEqualTo("connecting took too long, or the client was closed");
            }
        }
    }

    /** gRPC ends a call in this way if the channel has not started it yet. */
    @Test
    void aCallThatWasAbandonedBeforeItsStartIsExplained() {
        Status status = Status.CANCELLED.withDescription("Channel is forcefully shutdown");

        assertThat(RpcFailure.of(status, null, new HostPort("broker", 9650)).message())
                .isEqualTo("connecting took too long, or the client was closed");
    }

    @Test
    void anExpiredDeadlineIsExplained() {
        Status status =
                Status.DEADLINE_EXCEEDED.withDescription(
                        "CallOptions deadline exceeded after 9.833907768s. Name resolution delay"
                                + " 0.000000000 seconds. [remote_addr=/127.0.0.1:9650]");

        assertThat(RpcFailure.of(status, null, new HostPort("broker", 9650)).message())
                .startsWith("no answer came within 9.8 s")
                .doesNotContain("CallOptions");
    }
}
