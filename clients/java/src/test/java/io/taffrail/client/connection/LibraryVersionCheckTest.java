// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import io.taffrail.model.HostPort;
import org.junit.jupiter.api.Test;

class LibraryVersionCheckTest {
    @Test
    void theClientDoesNotRetryACallThatAConflictOfLibrariesEnded() {
        Status panic =
                Status.INTERNAL.withCause(
                        new RuntimeException(new NoSuchMethodError("maxStreams")));
        RpcFailure failure = RpcFailure.of(panic, new Metadata(), new HostPort("broker", 9650));
        assertThat(failure.passes()).isFalse();
        assertThat(failure.message()).contains("NoSuchMethodError: maxStreams", "client-shaded");
    }
}
