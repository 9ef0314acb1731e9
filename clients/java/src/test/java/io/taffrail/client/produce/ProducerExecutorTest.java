// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.Clock;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class ProducerExecutorTest {
    @Test
    void reportsAnErrorAsItDoesAnException() {
        CompletableFuture<Throwable> reported = new CompletableFuture<>();
        ProducerExecutor turn = new ProducerExecutor(Clock.SYSTEM, reported::complete);
        Error error = new OutOfMemoryError("of direct memory");

        turn.execute(() -> {
            throw error;
        });

        assertThat(reported).succeedsWithin(Duration.ofSeconds(20)).isSameAs(error);
        turn.stop();
    }
}
