// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import static io.taffrail.controller.membership.QuorumReconnectWatch.Role.FOLLOWER;
import static io.taffrail.controller.membership.QuorumReconnectWatch.Role.LEADER;
import static io.taffrail.controller.membership.QuorumReconnectWatch.Role.WITHOUT_LEADER;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class QuorumReconnectWatchTest {
    private final QuorumReconnectWatch watch = new QuorumReconnectWatch(0);

    @Test
    void aFollowerDropsItsConnectionsOnceAfterEachElection() {
        assertThat(watch.look(FOLLOWER, 1, SECONDS.toNanos(1))).isTrue();
        assertThat(watch.look(FOLLOWER, 1, SECONDS.toNanos(60))).isFalse();
        assertThat(watch.look(FOLLOWER, 2, SECONDS.toNanos(61))).isTrue();
        assertThat(watch.look(WITHOUT_LEADER, 2, SECONDS.toNanos(62))).isFalse();
        assertThat(watch.look(FOLLOWER, 2, SECONDS.toNanos(63))).isTrue();
    }

    @Test
    void aMemberWithoutALeaderDropsThemEveryThreeSeconds() {
        assertThat(watch.look(LEADER, 1, SECONDS.toNanos(60))).isFalse();
        assertThat(watch.look(WITHOUT_LEADER, 1, SECONDS.toNanos(62))).isFalse();
        assertThat(watch.look(WITHOUT_LEADER, 2, SECONDS.toNanos(63))).isTrue();
        assertThat(watch.look(WITHOUT_LEADER, 3, SECONDS.toNanos(65))).isFalse();
        assertThat(watch.look(WITHOUT_LEADER, 4, SECONDS.toNanos(66))).isTrue();
    }
}
