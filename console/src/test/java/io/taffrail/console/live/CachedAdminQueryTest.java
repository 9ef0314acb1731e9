// SPDX-License-Identifier: Apache-2.0
package io.taffrail.console.live;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.TaffrailException;
import io.taffrail.model.Clock;
import io.taffrail.model.LogError;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

class CachedAdminQueryTest implements Clock {
    private static final Duration AGE = Duration.ofSeconds(2);

    private final List<CompletableFuture<String>> questions = new ArrayList<>();
    private final CachedAdminQuery<String> reading = new CachedAdminQuery<>(this::ask, this);
    private long nowMs;

    private CompletableFuture<String> ask() {
        questions.add(new CompletableFuture<>());
        return questions.get(questions.size() - 1);
    }

    @Override
    public long nanoTime() {
        return nowMs * 1_000_000;
    }

    @Override
    public long wallMs() {
        return nowMs;
    }

    private void refreshAt(long timeMs) {
        nowMs = timeMs;
        reading.refresh(AGE);
    }

    @Test
    void manyTabsCauseOneQuestion() {
        refreshAt(0);
        refreshAt(1);
        questions.get(0).complete("a");
        refreshAt(1_999);
        assertThat(questions).hasSize(1);

        refreshAt(2_000);
        refreshAt(9_000);

        assertThat(questions).hasSize(2);
        assertThat(reading.state().overdue()).isTrue();
    }

    @Test
    void aValueFromAnEarlierVisitIsNotCurrent() {
        refreshAt(0);
        questions.get(0).complete("a");

        refreshAt(60_000);

        assertThat(reading.state().isCurrent()).isFalse();
    }

    @Test
    void aSlowAnswerLengthensThePause() {
        refreshAt(0);
        nowMs = 1_500;
        questions.get(0).complete("a");

        refreshAt(4_400);

        assertThat(questions).hasSize(1);
    }

    @Test
    void anOutageKeepsTheValueButARefusalDropsIt() {
        refreshAt(0);
        questions.get(0).complete("a");
        refreshAt(2_000);
        questions
                .get(1)
                .completeExceptionally(TaffrailException.of(LogError.LEADER_UNKNOWN, "away"));
        assertThat(reading.state().value()).contains("a");
        assertThat(reading.state().isCurrent()).isFalse();

        refreshAt(4_000);
        questions.get(2).completeExceptionally(TaffrailException.of(LogError.ACCESS_DENIED, "no"));

        assertThat(reading.state().value()).isEmpty();
    }

    @Test
    void anAnswerFromBeforeAChangeIsDropped() {
        refreshAt(0);
        reading.forget();
        refreshAt(1);

        questions.get(1).complete("after");
        questions.get(0).complete("before");

        assertThat(reading.state().value()).contains("after");
    }
}
