// SPDX-License-Identifier: Apache-2.0
package io.taffrail.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class BackoffTest {
    private static final Backoff PAUSES =
            new Backoff(Duration.ofMillis(20), Duration.ofMillis(100));

    @Test
    void pausesDoubleUpToTheLimit() {
        assertThat(IntStream.rangeClosed(0, 5).mapToObj(n -> PAUSES.after(n).toMillis()))
                .containsExactly(0L, 20L, 40L, 80L, 100L, 100L);
    }

    @Test
    void pausesStayAtTheLimitWhereTheDoublingWouldOverflow() {
        assertThat(IntStream.range(4, 200).mapToObj(PAUSES::after)).containsOnly(PAUSES.longest());
        assertThat(PAUSES.after(Integer.MAX_VALUE)).isEqualTo(PAUSES.longest());
    }

    @Test
    void jitterGoesFromHalfThePauseToOneAndAHalf() {
        assertThat(PAUSES.withJitterAfter(2, 0)).hasMillis(20);
        assertThat(PAUSES.withJitterAfter(2, 1)).hasMillis(60);
    }

    @Test
    void rejectsPausesThatCannotGrow() {
        Duration second = Duration.ofSeconds(1);
        assertThatIllegalArgumentException().isThrownBy(() -> new Backoff(Duration.ZERO, second));
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Backoff(second, second.minusNanos(1)));
    }
}
