// SPDX-License-Identifier: Apache-2.0
package io.taffrail.controller.membership;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class QuorumLeaderWatchTest {
    private final QuorumLeaderWatch watch = new QuorumLeaderWatch(Duration.ofSeconds(5), 0);

    private static long seconds(long seconds) {
        return TimeUnit.SECONDS.toNanos(seconds);
    }

    @Test
    void anElectionIsNoNews() {
        assertThat(watch.look(false, seconds(4))).isEmpty();
        assertThat(watch.look(true, seconds(6))).isEmpty();
        assertThat(watch.look(false, seconds(10))).isEmpty();
        assertThat(watch.missing()).isFalse();
    }

    @Test
    void reportsOnceThatThereIsNoLeaderAndOnceThatThereIsOne() {
        assertThat(watch.look(false, seconds(5)).orElseThrow()).contains("no leader");
        assertThat(watch.missing()).isTrue();
        assertThat(watch.look(false, seconds(60))).isEmpty();
        assertThat(watch.look(true, seconds(61)).orElseThrow()).contains("again");
        assertThat(watch.missing()).isFalse();
    }
}
