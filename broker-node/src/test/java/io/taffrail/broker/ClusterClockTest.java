// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.testsupport.SimulatedClock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterClockTest {
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    private final SimulatedClock system = new SimulatedClock();
    private final ClusterClock clock = new ClusterClock(system);

    /** Returns the leads of the times for deletions and for appends. */
    private List<Long> after(long lowerLeadMs, long upperLeadMs) {
        clock.follow(lowerLeadMs, upperLeadMs, 0);
        return List.of(
                clock.forDeadlines().wallMs() - system.wallMs(),
                clock.forAppends().wallMs() - system.wallMs());
    }

    @Test
    void aWrongClockFollowsTheOthersUntilItIsRight() {
        assertThat(after(DAY_MS, DAY_MS)).containsExactly(DAY_MS, DAY_MS);
        assertThat(after(-DAY_MS, -DAY_MS)).containsExactly(-DAY_MS, -DAY_MS);
        assertThat(after(-59_000, 59_000)).containsExactly(0L, 0L);
    }

    @Test
    void aDelayedHeartbeatDoesNotPutTheCorrectedClockAhead() {
        for (long leadMs : List.of(DAY_MS, -DAY_MS, 0L)) {
            clock.follow(leadMs + 300, leadMs + 300, 400);
            assertThat(clock.forAppends().wallMs() - system.wallMs())
                    .isBetween(leadMs - 400, leadMs);
        }
    }

    @Test
    void healthNamesAWrongClockUntilItIsRight() {
        clock.follow(-DAY_MS, -DAY_MS, 0);
        assertThat(clock.notice(2).orElseThrow().getSummary())
                .isEqualTo("the clock of broker 2 is 86400 s ahead of those of other brokers");
        clock.follow(0, 0, 0);
        assertThat(clock.notice(2)).isEmpty();
    }

    @Test
    void ofTwoBrokersTheEarlierClockDecidesDeletions() {
        assertThat(after(-DAY_MS, 0)).containsExactly(-DAY_MS, 0L);
        assertThat(after(0, DAY_MS)).containsExactly(0L, 0L);
    }

    @Test
    void anOutvotedClockStaysCorrectedWhileOneOfTheOthersIsMissing() {
        after(-DAY_MS, -DAY_MS);
        assertThat(after(-DAY_MS, 0)).containsExactly(-DAY_MS, -DAY_MS);
        after(DAY_MS, DAY_MS);
        assertThat(after(0, DAY_MS)).containsExactly(0L, DAY_MS);
        assertThat(after(0, 0)).containsExactly(0L, 0L);
    }
}
