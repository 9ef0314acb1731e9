// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.Credentials;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TokenSourceTest {
    private static final Duration LONG = Duration.ofMinutes(1);
    private final ClientTimer timer = new ClientTimer();

    @AfterEach
    void stop() {
        timer.shutdownNow();
    }

    @Test
    void aFunctionThatHangsFailsItsCall() {
        try (var source =
                new TokenSource(
                        new CompletableFuture<String>()::get, Duration.ofMillis(10), timer)) {
            assertThat(source.fetch())
                    .failsWithin(LONG)
                    .withThrowableThat()
                    .withMessageContaining("no result within 10 ms");
        }
    }

    @Test
    void anInvalidTokenIsNotShownAndTheFunctionIsAskedAgain() {
        try (var source =
                new TokenSource(List.of("top secret", "good").iterator()::next, LONG, timer)) {
            assertThat(source.fetch())
                    .failsWithin(LONG)
                    .withThrowableThat()
                    .withMessageNotContaining("secret");
            assertThat(source.fetch()).succeedsWithin(LONG).isEqualTo("good");
        }
    }

    @Test
    void credentialsShowNoSecretAndMixNoIdentities() {
        Credentials own = Credentials.NONE.withCertificatePem("certificate", "secret");

        assertThat(own.toString()).doesNotContain("secret");
        assertThat(own.or(Credentials.NONE.withCaPem("ca").withToken("t")))
                .isEqualTo(own.withCaPem("ca"));
    }
}
