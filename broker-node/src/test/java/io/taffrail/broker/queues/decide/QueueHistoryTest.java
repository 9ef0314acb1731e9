// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.queues.decide;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class QueueHistoryTest {
    private static final int SEEDS = 96;

    @Test
    void theInvariantsHold() {
        for (long seed = 1; seed <= Long.getLong("queue.seeds", SEEDS); seed++) {
            assertThat(catchThrowable(new QueueHistory(seed, QueueBug.NONE)::run))
                    .describedAs("seed %d", seed)
                    .isNull();
        }
    }

    @ParameterizedTest
    @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
    void findsThePlantedBug(QueueBug bug) {
        assertThat(
                        LongStream.rangeClosed(bug.firstSeed(), SEEDS)
                                .anyMatch(seed ->
                                        catchThrowable(new QueueHistory(seed, bug)::run)
                                                instanceof AssertionError))
                .isTrue();
    }
}
