// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.RetentionClock;
import io.taffrail.testsupport.SimulatedClock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ClusterClockTest {
    private static final long DAY_MS = Duration.ofDays(1).toMillis();

    private final SimulatedClock system = new SimulatedClock();
    private boolean isFinalized = true;
    private final ClusterClock clock = new ClusterClock(system, () -> isFinalized);

    private List<Long> after(long lowerLeadMs, long upperLeadMs) {
        clock.follow(lowerLeadMs, upperLeadMs, 0);
        return leads();
    }

    /** Returns the leads of the times for jobs and for appends. */
    private List<Long> leads() {
        return List.of(
                clock.forDueTimes().wallMs() - system.wallMs(),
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

    @ParameterizedTest
    @CsvSource({"-1, 0, ahead of", "0, 1, behind"})
    void aStartBesideOnlyOneOtherMakesNoJobEarly(int lowerDays, int upperDays, String side) {
        assertThat(after(lowerDays * DAY_MS, upperDays * DAY_MS))
                .containsExactly(lowerDays * DAY_MS, 0L);
        assertThat(clock.notice(2).orElseThrow().getSummary())
                .endsWith(
                        "86400 s "
                                + side
                                + " another broker's, and no majority says which is right");
        assertThat(after(0, 0)).containsExactly(0L, 0L);
    }

    @Test
    void aClockKeepsItsCourseWhileOneOfTheOthersIsMissing() {
        after(-DAY_MS, -DAY_MS);
        assertThat(after(-DAY_MS, 0)).containsExactly(-DAY_MS, -DAY_MS);
        after(DAY_MS, DAY_MS);
        assertThat(after(0, DAY_MS)).containsExactly(DAY_MS, DAY_MS);
        after(0, 0);
        assertThat(after(-DAY_MS, 0)).containsExactly(0L, 0L);
        assertThat(after(0, DAY_MS)).containsExactly(0L, 0L);
    }

    /** The other one may have been paused, which no clock of its own shows. */
    @Test
    void ofTwoBrokersTheEarlierClockDecidesDeletions() {
        after(0, 0);

        after(-DAY_MS, 0);

        assertThat(clock.retention().nowMs(Duration.ofDays(7))).isEqualTo(system.wallMs() - DAY_MS);
        assertThat(clock.notice(2)).isPresent();
    }

    @Test
    void anUpgradeDoesNotWaitForMedians() {
        isFinalized = false;
        clock.retention().resume(new RetentionClock.Memory(system.wallMs() - DAY_MS, List.of()));

        assertThat(leads()).containsExactly(0L, 0L);
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 1})
    void theRepairOfAWrongClockMovesNoTime(long days) {
        after(days * DAY_MS, days * DAY_MS);

        system.stepWall(Duration.ofDays(days));

        assertThat(leads()).containsExactly(0L, 0L);
        assertThat(after(0, 0)).containsExactly(0L, 0L);
    }

    @Test
    void aStepAheadMakesNoJobDueBeforeAMajorityAgrees() {
        after(0, 0);

        system.stepWall(Duration.ofDays(1));

        assertThat(leads()).containsExactly(-DAY_MS, 0L);
        assertThat(clock.votedMs()).isEmpty();
        assertThat(after(-DAY_MS, 0)).containsExactly(-DAY_MS, -DAY_MS);
        assertThat(clock.votedMs()).isEmpty();
        after(-DAY_MS, -DAY_MS);
        assertThat(clock.votedMs()).hasValue(system.wallMs() - DAY_MS);
        assertThat(after(0, 0)).containsExactly(0L, 0L);
    }

    @Test
    void aStepBackMakesNoRecordOldBeforeAMajorityAgrees() {
        after(0, 0);

        system.stepWall(Duration.ofDays(-1));

        assertThat(leads()).containsExactly(DAY_MS, DAY_MS);
        assertThat(after(0, DAY_MS)).containsExactly(DAY_MS, DAY_MS);
        assertThat(after(0, 0)).containsExactly(0L, 0L);
    }

    @Test
    void aDowntimeMakesNoJobDueBeforeTheFirstMedians() {
        clock.retention().resume(new RetentionClock.Memory(system.wallMs() - DAY_MS, List.of()));

        assertThat(leads()).containsExactly(-DAY_MS, 0L);
        assertThat(after(0, 0)).containsExactly(0L, 0L);
    }

    @Test
    void withoutMediansADowntimeCountsAfterTenMinutes() {
        clock.retention().resume(new RetentionClock.Memory(system.wallMs() - DAY_MS, List.of()));

        system.advance(Duration.ofMinutes(11));

        assertThat(leads()).containsExactly(0L, 0L);
    }
}
