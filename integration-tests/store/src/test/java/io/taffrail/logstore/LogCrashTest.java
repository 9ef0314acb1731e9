// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.testseed.BuildSlice;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.StopMode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Stops each script in its disk operations, cuts the power or kills the process, and opens the log
 * again, which {@link CrashVerdict} checks. A build takes one slice of the operations, see {@link
 * BuildSlice}. The soak takes every operation with every way to stop and to cut.
 */
class LogCrashTest {
    /** A build crashes in one of so many operations. */
    private static final int SLICES = 8;

    /** Number of crashes of each script, in a build, after which the recovery crashes, too. */
    private static final int RECOVERIES = 3;

    private static final int MOST_RUNS = 10 * RECOVERIES;

    /** Number of crashes during recoveries that a build tries at least with each script. */
    private static final int FEWEST_CRASHES = 21;

    private static final int SOAK_RECOVERY_SAMPLE = 9;

    private static final List<StopMode> MODES = List.of(StopMode.values());

    /** Ways to cut the power. Empty: only the process dies. */
    private static final List<Optional<PowerCut>> CUTS = cuts();

    private static List<Optional<PowerCut>> cuts() {
        List<Optional<PowerCut>> cuts = new ArrayList<>();
        for (PowerCut cut : PowerCut.values()) {
            cuts.add(Optional.of(cut));
        }
        cuts.add(Optional.empty());
        return cuts;
    }

    @ParameterizedTest
    @EnumSource
    void keepsWhatItAcknowledged(CrashScript script) {
        crashInEveryNth(SLICES, script);
    }

    @Tag("seeds")
    @ParameterizedTest
    @EnumSource
    void keepsWhatItAcknowledgedInEveryOperation(CrashScript script) {
        crashInEveryNth(1, script);
    }

    private static void crashInEveryNth(int distance, CrashScript script) {
        long operations = CrashRun.operations(script);
        assertThat(operations).isGreaterThan(20);
        int rotation = BuildSlice.of(SLICES * CUTS.size()) / SLICES;
        for (long operation = 1L + BuildSlice.of(distance);
                operation <= operations + 1;
                operation += distance) {
            for (StopMode mode : MODES) {
                new CrashRun(script, operation, mode, CUTS.get(rotation++ % CUTS.size())).judge();
            }
            rotation++;
        }
    }

    @ParameterizedTest
    @EnumSource
    @Tag("seeds")
    void keepsWhatItAcknowledgedWhenRecoveryCrashesToo(CrashScript script) {
        long operations = CrashRun.operations(script);
        int distance = (int) (operations - 5) / RECOVERIES;
        Random random = BuildSlice.random();
        int crashes = 0;
        // Some recoveries are short, and have few operations to crash in. Then more follow.
        for (int run = 0;
                run < MOST_RUNS && (run < RECOVERIES || crashes < FEWEST_CRASHES);
                run++) {
            long operation = 5L + (long) distance * (run % RECOVERIES) + random.nextInt(distance);
            StopMode mode = MODES.get(random.nextInt(MODES.size()));
            boolean processAlone = random.nextInt(4) == 0; // deleted files may then come back
            Optional<PowerCut> cut =
                    processAlone ? Optional.empty() : CUTS.get(random.nextInt(CUTS.size()));
            crashes += new CrashRun(script, operation, mode, cut).judgeCrashesInRecovery(3);
        }
        assertThat(crashes).isGreaterThanOrEqualTo(FEWEST_CRASHES);
    }

    @Tag("soak")
    @ParameterizedTest
    @EnumSource
    void keepsWhatItAcknowledgedThroughEveryCrash(CrashScript script) {
        long operations = CrashRun.operations(script);
        for (long operation = 1; operation <= operations + 1; operation++) {
            for (StopMode mode : StopMode.values()) {
                for (Optional<PowerCut> cut : CUTS) {
                    CrashRun run = new CrashRun(script, operation, mode, cut);
                    run.judge();
                    if (operation % SOAK_RECOVERY_SAMPLE == cut.map(Enum::ordinal).orElse(8)) {
                        run.judgeCrashesInRecovery(1);
                    }
                }
            }
        }
    }
}
