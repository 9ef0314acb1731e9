// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.testseed.BuildSlice;
import io.taffrail.testsupport.SimulatedDisk;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Ends or truncates a log before each disk operation of each kind of its background work. */
class LogRaceTest {
    /** A build races one of so many operations. */
    private static final int SLICES = 12;

    @TempDir private Path folder;

    @ParameterizedTest
    @EnumSource
    void noWorkOutlivesItsLog(LogRace.Rival rival) {
        raceEverywhere(rival, 1 + BuildSlice.random().nextInt(SLICES), SLICES);
    }

    @Tag("seeds")
    @ParameterizedTest
    @EnumSource
    void noWorkOutlivesItsLogInAnyOperation(LogRace.Rival rival) {
        raceEverywhere(rival, 1, 1);
    }

    private void raceEverywhere(LogRace.Rival rival, int first, int everyNth) {
        for (LogRace.Work work : LogRace.Work.values()) {
            for (int nth = first; race(work, rival, nth); nth += everyNth) {
                // until the work has fewer operations
            }
        }
    }

    private boolean race(LogRace.Work work, LogRace.Rival rival, int nth) {
        try {
            SimulatedDisk disk = new SimulatedDisk(1);
            boolean raced = new LogRace(disk, JournaledNode.DATA).run(work, rival, nth);
            assertThat(disk.openPaths()).isEmpty();
            return raced
                    && new LogRace(new NioFileSystem(), folder.resolve(work + "-" + nth))
                            .run(work, rival, nth);
        } catch (Exception | AssertionError e) {
            throw new AssertionError(
                    rival + " before operation " + nth + " of " + work + ": " + e, e);
        }
    }
}
