// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Status;
import java.util.concurrent.CompletionException;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class InternalErrorsTest {
    private static Status statusOf(Throwable cause) {
        return InternalErrors.toStatus(new CompletionException(cause), "Method").getStatus();
    }

    @Test
    void aCallThatOutlivesTheThreadsOfItsBrokerIsNoBug() {
        Status status = statusOf(new RejectedExecutionException("event executor terminated"));

        assertThat(status.getCode()).isEqualTo(Status.Code.UNAVAILABLE);
        assertThat(status.getDescription()).contains("stopping");
    }

    @Test
    void anotherExceptionIsABug() {
        assertThat(statusOf(new IllegalStateException()).getCode()).isEqualTo(Status.Code.INTERNAL);
    }
}
