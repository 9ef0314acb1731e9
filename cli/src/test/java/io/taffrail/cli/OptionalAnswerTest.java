// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class OptionalAnswerTest {
    @Test
    @Timeout(value = 20, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
    void doesNotWaitForControllersThatHang() {
        assertThat(OptionalAnswer.within(new CompletableFuture<>(), Duration.ofMillis(1)))
                .isEmpty();
    }
}
