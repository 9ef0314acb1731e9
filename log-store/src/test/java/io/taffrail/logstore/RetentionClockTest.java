// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.Clock;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class RetentionClockTest {
    private static final class HandClock implements Clock {
        private long wallMs = 1_000_000;
        private long nanos;

        @Override
        public long wallMs() {
            return wallMs;
        }

        @Override
        public long nanoTime() {
            return nanos;
        }

        void pass(Duration duration) {
            wallMs += duration.toMillis();
            nanos += duration.toNanos();
        }
    }

    private static final Duration WEEK = Duration.ofDays(7);

    private final HandClock clock = new HandClock();
    private final RetentionClock retention = new RetentionClock(clock);

    @Test
    void tellsTheTimeWhileTheClockRunsTrue() {
        clock.pass(Duration.ofDays(30));
        clock.wallMs += 59_000;
        assertThat(retention.nowMs()).hasValue(clock.wallMs);
    }

    @Test
    void outagesAddUpAndEachDelaysByAtMostTheAge() {
        long startMs = clock.wallMs;
        for (int outage = 0; outage < 2; outage++) {
            clock.pass(Duration.ofDays(31));
            retention.leaveOut(Duration.ofDays(30), Duration.ZERO);
        }
        assertThat(retention.nowMs(WEEK)).isEqualTo(startMs + Duration.ofDays(2).toMillis());

        clock.pass(WEEK.plusMillis(1));
        assertThat(retention.nowMs(WEEK)).isEqualTo(clock.wallMs);
    }

    @Test
    void pausesWhileTheClockIsAheadAndGoesOnWhenItIsBack() {
        clock.wallMs += Duration.ofDays(400).toMillis();
        assertThat(retention.nowMs()).isEmpty();
        clock.pass(Duration.ofHours(1));
        assertThat(retention.nowMs()).isEmpty();
        clock.wallMs -= Duration.ofDays(400).toMillis();
        assertThat(retention.nowMs()).hasValue(clock.wallMs);
    }

    @Test
    void theCorrectionOfAStepBackIsAJump() {
        long yearMs = Duration.ofDays(365).toMillis();
        clock.wallMs -= yearMs;
        long appendedMs = retention.nowMs(WEEK);
        clock.pass(Duration.ofSeconds(5));
        clock.wallMs += yearMs;
        assertThat(retention.nowMs(WEEK) - appendedMs).isEqualTo(5_000);

        clock.pass(WEEK.plusMillis(1));
        assertThat(retention.nowMs(WEEK)).isEqualTo(clock.wallMs);
    }

    private RetentionClock restart(RetentionClock former, Duration downtime) {
        RetentionClock.Memory memory = former.memory();
        clock.wallMs += downtime.toMillis();
        clock.nanos = -7;
        RetentionClock next = new RetentionClock(clock);
        clock.nanos += Duration.ofSeconds(3).toNanos(); // the logs are opened first
        next.resume(memory);
        return next;
    }

    @Test
    void theTimeBetweenTwoRunsIsLeftOutThroughFurtherRestarts() {
        long stoppedMs = clock.wallMs;
        RetentionClock second = restart(retention, Duration.ofDays(30));
        clock.pass(Duration.ofDays(3));
        RetentionClock third = restart(second, Duration.ofDays(1));
        clock.pass(Duration.ofDays(3));
        assertThat(third.nowMs(WEEK)).isEqualTo(stoppedMs + Duration.ofDays(6).toMillis());

        clock.pass(Duration.ofDays(2));
        assertThat(third.nowMs(WEEK)).isEqualTo(clock.wallMs - Duration.ofDays(1).toMillis());
        clock.pass(Duration.ofDays(3));
        assertThat(third.nowMs(WEEK)).isEqualTo(clock.wallMs);
    }

    @Test
    void aQuickRestartDelaysNothing() {
        assertThat(restart(retention, Duration.ofSeconds(50)).nowMs(WEEK)).isEqualTo(clock.wallMs);
    }

    @Test
    void aStartWithAWrongClockIsForgottenWhenTheClockIsRightAgain() {
        RetentionClock ahead = restart(retention, Duration.ofDays(365));
        clock.pass(Duration.ofHours(1));
        assertThat(restart(ahead, Duration.ofDays(-365)).nowMs(WEEK)).isEqualTo(clock.wallMs);
    }

    @Test
    void adoptsAJumpThatStaysOnceItCanExpireNothingEarly() {
        long jumpMs = Duration.ofDays(400).toMillis();
        clock.wallMs += jumpMs;
        assertThat(retention.nowMs(Duration.ofHours(1))).isEqualTo(clock.wallMs - jumpMs);
        clock.pass(Duration.ofDays(2));
        assertThat(retention.nowMs(Duration.ofHours(1))).isEqualTo(clock.wallMs);
        assertThat(retention.nowMs(Duration.ofDays(7))).isEqualTo(clock.wallMs - jumpMs);
        assertThat(retention.nowMs()).hasValue(clock.wallMs);
    }

    @Test
    void aMachineThatIsSuspendedEveryNightFallsNoFurtherBehind() {
        long nightMs = Duration.ofHours(12).toMillis();
        for (int day = 1; day < 1500; day++) {
            clock.pass(Duration.ofHours(12));
            clock.wallMs += nightMs;
            assertThat(retention.nowMs(Duration.ofHours(30)))
                    .isEqualTo(clock.wallMs - Math.min(day, 3) * nightMs);
        }
    }

    @Test
    void mayStepBack() {
        clock.wallMs -= Duration.ofDays(1).toMillis();
        assertThat(retention.nowMs()).hasValue(clock.wallMs);
    }
}
