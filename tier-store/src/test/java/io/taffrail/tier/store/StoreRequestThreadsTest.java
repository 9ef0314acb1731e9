// SPDX-License-Identifier: Apache-2.0
package io.taffrail.tier.store;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class StoreRequestThreadsTest {
    private final CompletableFuture<String> mount = new CompletableFuture<>();
    private StoreRequestThreads threads;

    @AfterEach
    void release() {
        mount.complete("");
        threads.close();
    }

    @Test
    void repetitionsOfAHungRequestTakeFewThreads() {
        threads = new StoreRequestThreads(Duration.ofMillis(300), "Check the mount");
        AtomicInteger started = new AtomicInteger();

        for (int i = 0; i < 50; i++) {
            assertThatThrownBy(() ->
                            threads.call("read a", () -> started.incrementAndGet() + mount.join()))
                    .hasMessageContainingAll("cannot read a", "no answer", "Check the mount");
        }

        assertThat(started).hasValueBetween(1, 25);
    }

    @Test
    void hungRequestsHaveALimitUntilTheyReturn() {
        threads = new StoreRequestThreads(Duration.ofMillis(1), "");
        for (int i = 0; i < StoreRequestThreads.MAX_THREADS; i++) {
            String what = "read " + i;
            assertThatThrownBy(() -> threads.call(what, mount::join))
                    .hasMessageContaining("no answer");
        }
        assertThatThrownBy(() -> threads.call("list", mount::join))
                .hasMessageContaining("128 earlier requests still hang");

        mount.complete("back");
        assertThat(untilAnswered(mount::join)).isEqualTo("back");
    }

    @Test
    void aRequestMayAskForMoreTime() {
        threads = new StoreRequestThreads(Duration.ofMillis(10), "");

        assertThat(
                        untilAnswered(() -> {
                            StoreRequestThreads.allow(Duration.ofMinutes(1));
                            return new CompletableFuture<String>()
                                    .completeOnTimeout("forced", 100, TimeUnit.MILLISECONDS)
                                    .join();
                        }))
                .isEqualTo("forced");
    }

    private String untilAnswered(StoreRequestThreads.Request<String> request) {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                return threads.call("read 0", request);
            } catch (StoreException e) {
                LockSupport.parkNanos(1_000_000);
            }
        }
        throw new AssertionError("no attempt was answered");
    }
}
