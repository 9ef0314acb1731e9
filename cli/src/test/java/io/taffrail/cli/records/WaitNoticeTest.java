// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.StandardError;
import io.taffrail.client.TaffrailException;
import io.taffrail.model.LogError;
import java.io.OutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class WaitNoticeTest {
    private final CompletableFuture<String> said = new CompletableFuture<>();
    private final PrintStream err =
            new PrintStream(OutputStream.nullOutputStream(), true, UTF_8) {
                @Override
                public void println(String text) {
                    said.complete(text);
                }
            };

    @Test
    void saysWhyACommandWaits() {
        TaffrailException full = TaffrailException.of(LogError.DISK_FULL, "the disk is full");
        try (WaitNotice notice =
                WaitNotice.start(new StandardError(err), () -> Optional.of(full), Duration.ZERO)) {
            assertThat(notice).isNotNull();
            assertThat(said)
                    .succeedsWithin(Duration.ofSeconds(60))
                    .isEqualTo("waiting and retrying: the disk is full");
        }
    }
}
