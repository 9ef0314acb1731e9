// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

class HungThreadReplacerTest {
    @Test
    void aPoolServesOtherLogsWhileAllItsThreadsHang() {
        CompletableFuture<Void> released = new CompletableFuture<>();
        try (NodeThreads threads = new NodeThreads()) {
            Executor flushers = threads.executors().flushers();
            for (int i = 0; i < 20; i++) {
                flushers.execute(released::join);
            }

            flushers.execute(() -> released.complete(null));

            assertThat(released).succeedsWithin(Duration.ofSeconds(30));
        } finally {
            released.complete(null);
        }
    }
}
