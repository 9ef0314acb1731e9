// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.service;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CoordinatorSilenceTest {
    private static final long MS = 1_000_000;

    private final CoordinatorSilence silence = new CoordinatorSilence(0);

    @Test
    void aWorkerThatLeavesDuringAnOrdinaryPollIsDead() {
        silence.onAnswer(2_600 * MS);
        assertThat(silence.explainsLeaving(2_700 * MS)).isFalse();
        assertThat(silence.explainsLeaving(5_200 * MS)).isFalse();
    }

    @Test
    void aWorkerThatGotNoResponseInTimeMayStillRun() {
        assertThat(silence.explainsLeaving(4_500 * MS)).isTrue();
        silence.onAnswer(5_000 * MS);
        assertThat(silence.explainsLeaving(5_100 * MS)).isTrue();
        assertThat(silence.explainsLeaving(6_000 * MS)).isFalse();
    }
}
