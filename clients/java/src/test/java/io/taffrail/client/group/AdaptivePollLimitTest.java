// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.client.GroupConsumerSettings;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class AdaptivePollLimitTest {
    private final AdaptivePollLimit pace = new AdaptivePollLimit(GroupConsumerSettings.defaults());
    private long nowNanos;

    /** Polls a backlog, and returns the size of the last poll. */
    private int work(int polls, long msPerPoll, long msPerRecord) {
        int count = 0;
        for (int n = 0; n < polls; n++) {
            count = pace.nextLimit(nowNanos);
            pace.returned(count, nowNanos);
            nowNanos += TimeUnit.MILLISECONDS.toNanos(msPerPoll + count * msPerRecord);
        }
        return count;
    }

    @ParameterizedTest
    @CsvSource({"0, 1000", "30, 100", "50, 60", "2000, 2", "420000, 2"})
    void fitsThePaceFromTheThirdPollOn(long msPerRecord, int expected) {
        work(2, 0, msPerRecord);

        for (int n = 0; n < 20; n++) {
            assertThat(work(1, 0, msPerRecord)).isBetween(expected, expected + 1);
        }
    }

    @ParameterizedTest
    @ValueSource(longs = {1000, 2900, 3000, 3100, 60_000})
    void aPauseAfterEachPollDoesNotKeepPollsSmall(long pauseMs) {
        assertThat(work(1000, pauseMs, 0)).isEqualTo(1000);
    }

    @Test
    void followsChangesOfThePace() {
        assertThat(work(5, 0, 60_000)).isEqualTo(2);
        assertThat(work(4, 0, 0)).isEqualTo(1000);
        assertThat(work(2, 0, 50)).isEqualTo(60);
    }

    @Test
    void timeWithoutRecordsDoesNotCount() {
        work(3, 0, 0);
        pace.nextLimit(nowNanos);

        assertThat(pace.nextLimit(nowNanos + TimeUnit.HOURS.toNanos(1))).isEqualTo(1000);
    }
}
