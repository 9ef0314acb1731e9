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

    @Test
    void anExpiredDeadlineIsExplained() {
        Status status =
                Status.DEADLINE_EXCEEDED.withDescription(
                        "CallOptions deadline exceeded after 9.833907768s. Name resolution delay"
                                + " 0.000000000 seconds. [remote_addr=/127.0.0.1:9650]");

        assertThat(Failure.of(status, null, new HostPort("broker", 9650)).message())
                .startsWith("no answer came within 9.8 s")
                .doesNotContain("CallOptions");
    }
}
