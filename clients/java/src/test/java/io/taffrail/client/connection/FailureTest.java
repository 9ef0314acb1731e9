// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import io.taffrail.model.HostPort;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class FailureTest {
    @Test
    void aMessageLeavesOutTheHandlersOfNetty() {
        Status status =
                Status.UNAVAILABLE
                        .withDescription("io exception")
                        .augmentDescription("Channel Pipeline: [SslHandler#0, Tail#0]")
                        .withCause(new IOException("Connection reset"));

        assertThat(Failure.of(status, null, new HostPort("broker", 9650)).message())
                .isEqualTo("io exception: Connection reset");
    }
}
