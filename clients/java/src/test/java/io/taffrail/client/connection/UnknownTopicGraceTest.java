// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.connection;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class UnknownTopicGraceTest {
    @Test
    void aProgramThatKeepsAskingWaitsOnlyTwiceUntilItPauses() {
        UnknownTopicGrace missing = new UnknownTopicGrace();
        for (int second = 0; second < 2; second++) {
            assertThat(missing.graceFor("t", SECONDS.toNanos(second))).isPositive();
            missing.onMiss("t", SECONDS.toNanos(second + 1));
        }

        assertThat(missing.graceFor("t", SECONDS.toNanos(2))).isZero();
        assertThat(missing.graceFor("other", SECONDS.toNanos(2))).isPositive();
        assertThat(missing.graceFor("t", SECONDS.toNanos(5))).isPositive();
    }
}
