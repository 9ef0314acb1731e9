// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.replication.api;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CommitHoldTest {
    private final CommitHold hold = new CommitHold();
    private final AtomicInteger resumed = new AtomicInteger();

    @Test
    void aCommitWaitsOnlyDuringAHoldAndIsResumedOnce() {
        assertThat(hold.defers(resumed::incrementAndGet)).isFalse();
        hold.begin();
        assertThat(hold.defers(resumed::incrementAndGet)).isTrue();
        assertThat(resumed).hasValue(0);

        assertThat(hold.end()).isTrue();

        assertThat(hold.end()).as("a hold that has ended by itself has lasted").isFalse();
        assertThat(resumed).hasValue(1);
    }
}
