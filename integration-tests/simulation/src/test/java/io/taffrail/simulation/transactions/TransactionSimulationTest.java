// SPDX-License-Identifier: Apache-2.0
package io.taffrail.simulation.transactions;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import io.taffrail.simulation.LongRun;
import io.taffrail.simulation.SimOptions;
import io.taffrail.simulation.SimRun;
import io.taffrail.simulation.faults.SimFault;
import io.taffrail.simulation.planted.PlantedBug;
import io.taffrail.testseed.BuildSlice;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests transactions in whole clusters, while their nodes, disks and networks have faults. */
final class TransactionSimulationTest {
    private static final Duration FAULTS_LAST = Duration.ofSeconds(15);
    private static final SimOptions OPTIONS = SimOptions.ROOMY.withWriters();
    private static final int SEEDS = 200;

    private static SimRun holds(long seed) {
        SimRun run = SimRun.of(seed, OPTIONS, PlantedBug.NONE, SimFault.all(), FAULTS_LAST);
        assertThat(run.wrong()).describedAs(() -> run.wrong() + " in " + run.report()).isEmpty();
        assertThat(run.trace())
                .describedAs("seed %d", seed)
                .anyMatch(line -> line.contains(" committed: "));
        return run;
    }

    @Test
    void transactionsAreWholeThroughFaultsOfNodes() {
        holds(Long.getLong("simulation.seed", 1L + BuildSlice.of(SEEDS)));
    }

    @Tag("seeds")
    @Test
    void transactionsAreWholeForLong() {
        assertAll(LongRun.seeds(4).mapToObj(seed -> () -> holds(seed)));
    }

    @Tag("seeds")
    @Test
    void aSeedDeterminesItsRun() {
        assertThat(holds(1).trace()).isEqualTo(holds(1).trace());
    }
}
