// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class TimedFileReaderTest {
    @Test
    void givesUpOnAReadThatHangsAndStartsNoOtherUntilItReturns() throws InterruptedException {
        TimedFileReader reader = new TimedFileReader("keys", Duration.ofMillis(10));
        CompletableFuture<String> mount = new CompletableFuture<>();
        CompletableFuture<Thread> hung = new CompletableFuture<>();
        CompletableFuture<String> next = new CompletableFuture<>();

        assertThatThrownBy(() ->
                        reader.read(() -> {
                            hung.complete(Thread.currentThread());
                            return mount.join();
                        }))
                .hasMessageContaining("reading keys takes more than");
        assertThatThrownBy(() -> reader.read(() -> next.complete("early")))
                .hasMessageContaining("reading keys takes more than");
        mount.complete("");
        hung.join().join();
        assertThatThrownBy(() ->
                        reader.read(() -> {
                            next.complete("afterwards");
                            throw new IOException();
                        }))
                .isInstanceOf(IOException.class);

        assertThat(next).succeedsWithin(Duration.ofMinutes(1)).isEqualTo("afterwards");
    }

    @Test
    void passesOnFailuresAndResults() throws IOException {
        TimedFileReader reader = new TimedFileReader("keys", Duration.ofMinutes(1));
        IOException failure = new IOException();

        assertThatThrownBy(() ->
                        reader.read(() -> {
                            throw failure;
                        }))
                .isSameAs(failure);
        assertThat(reader.<String>read(() -> "text")).isEqualTo("text");
    }
}
