// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.stream;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.testsupport.SimulatedClock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class CatchUpThrottleTest {
    private static final long MIB = 1 << 20;

    private final SimulatedClock clock = new SimulatedClock();

    /** Returns the bytes that a stream gets in {@code seconds} if it always asks for more. */
    private long taken(CatchUpThrottle throttle, int seconds) {
        CatchUpThrottle.StreamAllowance share = throttle.newShare();
        long taken = 0;
        for (int i = 0; i < seconds * 10; i++) {
            clock.advance(Duration.ofMillis(100));
            taken += share.take(8 * MIB);
        }
        return taken;
    }

    @Test
    void givesAsMuchInASecondAsItIsSetTo() {
        CatchUpThrottle throttle = new CatchUpThrottle(clock, 10 * MIB);
        assertThat(taken(throttle, 20)).isBetween(190 * MIB, 200 * MIB);
    }

    @Test
    void canBeChangedWhileItIsInUse() {
        CatchUpThrottle throttle = new CatchUpThrottle(clock, MIB);
        assertThat(taken(throttle, 10)).isLessThanOrEqualTo(10 * MIB);
        throttle.setBytesPerSecond(10 * MIB);
        assertThat(taken(throttle, 10)).isGreaterThan(90 * MIB);
        throttle.setBytesPerSecond(CatchUpThrottle.UNLIMITED);
        assertThat(throttle.newShare().take(1L << 40)).isEqualTo(1L << 40);
        throttle.setBytesPerSecond(MIB);
        assertThat(taken(throttle, 10)).isLessThanOrEqualTo(11 * MIB);
    }

    @Test
    void letsNothingPileUpWhileNobodyAsks() {
        CatchUpThrottle throttle = new CatchUpThrottle(clock, 4 * MIB);
        clock.advance(Duration.ofHours(1));
        CatchUpThrottle.StreamAllowance share = throttle.newShare();
        assertThat(share.take(100 * MIB) + share.take(100 * MIB) + share.take(100 * MIB))
                .isLessThanOrEqualTo(MIB);
    }

    @Test
    void leavesSomethingForOthersWhoAsk() {
        CatchUpThrottle throttle = new CatchUpThrottle(clock, 40 * MIB);
        clock.advance(Duration.ofSeconds(1));
        long first = throttle.newShare().take(100 * MIB);
        long second = throttle.newShare().take(100 * MIB);
        assertThat(second).isPositive().isEqualTo(first);
    }

    @Test
    void givesBytesEvenAtTheLowestLimit() {
        CatchUpThrottle throttle = new CatchUpThrottle(clock, 10);
        assertThat(taken(throttle, 100)).isBetween(500L, 1000L);
    }

    @Test
    void refusesALimitOfNothing() {
        assertThatThrownBy(() -> new CatchUpThrottle(clock, 0))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void streamsThatAlwaysAskInTheSameOrderGetEqualPartsOfALowLimit() {
        CatchUpThrottle throttle = new CatchUpThrottle(clock, 100_000);
        var shares = List.of(throttle.newShare(), throttle.newShare(), throttle.newShare());
        long[] taken = new long[shares.size()];
        for (int tick = 0; tick < 300; tick++) {
            clock.advance(Duration.ofMillis(100));
            throttle.setBytesPerSecond(100_000); // as each change of the metadata does
            for (int i = 0; i < taken.length; i++) {
                taken[i] += shares.get(i).take(8 * MIB);
            }
        }
        assertThat(taken).containsOnly(1_000_000);
    }

    @Test
    void aLowerLimitCancelsALargeReservation() {
        CatchUpThrottle throttle = new CatchUpThrottle(clock, 100 * MIB);
        CatchUpThrottle.StreamAllowance share = throttle.newShare();
        assertThat(share.take(8 * MIB)).isZero();
        throttle.setBytesPerSecond(1_000);
        clock.advance(Duration.ofSeconds(1));
        assertThat(share.take(8 * MIB)).isBetween(1L, 1_000L);
    }
}
