// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.transport.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class EventLoopsTest {
    @Test
    void reportsAWorkerThatServesNothing() {
        CompletableFuture<Void> reported = new CompletableFuture<>();
        try (EventLoops loops = EventLoops.start()) {
            loops.workers().execute(reported::join);

            loops.whileStalled(() -> reported.complete(null));

            assertThat(reported).succeedsWithin(Duration.ofSeconds(30));
        } finally {
            reported.complete(null);
        }
    }
}
