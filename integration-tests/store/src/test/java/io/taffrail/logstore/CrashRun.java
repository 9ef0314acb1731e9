// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.testseed.BuildSlice;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.testsupport.StopMode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;

/**
 * One crash: a script that is stopped in one disk operation, and the power cut after it. The same
 * values repeat the same crash.
 *
 * @param cut empty: only the process dies
 */
record CrashRun(CrashScript script, long operation, StopMode mode, Optional<PowerCut> cut) {
    private static final int TRACE_LINES = 40;

    /** Wrong behaviour of the disk, or of a file system in front of it, to plant bugs. */
    record Lies(Consumer<SimulatedDisk> disk, UnaryOperator<FileSystem> files) {
        static final Lies NONE = new Lies(disk -> {}, UnaryOperator.identity());
    }

    /**
     * Returns how many disk operations the script takes without a crash, including those that
     * prepare the disk.
     */
    static long operations(CrashScript script) {
        LogLife life = life(script, 0, Lies.NONE);
        try {
            script.run(life);
            long operations = life.disk.operations();
            life.disk.processCrash();
            CrashVerdict.afterProcessCrash(life);
            return operations;
        } catch (IOException | AssertionError e) {
            throw new AssertionError(script + " fails without a crash: " + e.getMessage(), e);
        }
    }

    private static LogLife life(CrashScript script, long seed, Lies lies) {
        SimulatedDisk disk = new SimulatedDisk(seed);
        prepare(disk);
        lies.disk.accept(disk);
        return new LogLife(disk, lies.files.apply(disk), script.config);
    }

    private static void prepare(SimulatedDisk disk) {
        try {
            disk.createDirectories(LogLife.DIRECTORY.getParent());
            disk.syncDirectory(LogLife.DIRECTORY.getParent().getParent());
            disk.syncDirectory(LogLife.DIRECTORY.getRoot());
        } catch (IOException e) {
            throw new AssertionError(e);
        }
    }

    private long seed() {
        return operation * 1_000_003
                + mode.name().hashCode() * 101L
                + cut.map(kind -> kind.name().hashCode()).orElse(-1);
    }

    /** Crashes the log and checks what recovery finds. */
    void judge() {
        judge(Lies.NONE);
    }

    void judge(Lies lies) {
        LogLife life = crashed(lies);
        try {
            if (cut.isPresent()) {
                CrashVerdict.afterPowerCut(life);
            } else {
                CrashVerdict.afterProcessCrash(life);
            }
        } catch (IOException | RuntimeException | AssertionError e) {
            throw failure(life, e, "");
        }
    }

    /** Crashes the log and returns its state before anything is opened. */
    LogLife crashed(Lies lies) {
        LogLife life = life(script, seed(), lies);
        life.disk.stopAt(operation, mode);
        try {
            runAndCheck(life);
        } catch (IOException e) {
            if (!life.disk.isPowerOff()) {
                throw failure(life, e, " while it ran");
            }
        } catch (RuntimeException | AssertionError e) {
            throw failure(life, e, " while it ran");
        }
        crash(life);
        return life;
    }

    /** Runs the script, and checks the log also if the disk has stopped it halfway. */
    private void runAndCheck(LogLife life) throws IOException {
        try {
            script.run(life);
        } finally {
            if (life.log != null) {
                life.log.checkInvariants();
            }
        }
    }

    private void crash(LogLife life) {
        if (cut.isPresent()) {
            life.disk.powerCut(cut.get());
        } else {
            life.disk.processCrash();
        }
    }

    /**
     * Crashes the log, crashes it again in every nth operation of the recovery, and checks what the
     * next recovery finds. Returns the number of crashes in recovery.
     */
    int judgeCrashesInRecovery(int everyNth) {
        int crashes = 0;
        for (long inRecovery = 1; ; inRecovery += everyNth) {
            for (StopMode recoveryMode : StopMode.values()) {
                LogLife life = crashed(Lies.NONE);
                long before = life.disk.operations();
                life.disk.stopAt(before + inRecovery, recoveryMode);
                try {
                    PartitionLog opened = life.openLog();
                    opened.abandon();
                    return crashes; // the recovery has no more operations
                } catch (IOException e) {
                    if (!life.disk.isPowerOff()) {
                        throw failure(life, e, " in recovery");
                    }
                }
                crash(life);
                crashes++;
                try {
                    if (cut.isPresent()) {
                        CrashVerdict.afterPowerCut(life);
                    } else {
                        CrashVerdict.afterProcessCrash(life);
                    }
                } catch (IOException | RuntimeException | AssertionError e) {
                    throw failure(
                            life,
                            e,
                            " and " + recoveryMode + " operation " + inRecovery + " of recovery");
                }
            }
        }
    }

    private AssertionError failure(LogLife life, Throwable cause, String where) {
        List<String> trace = life.disk.trace();
        return new AssertionError(
                this
                        + where
                        + ": "
                        + cause
                        + "\nrepeat with "
                        + BuildSlice.argument()
                        + "; acknowledged below "
                        + life.acknowledgedEnd
                        + ", written below "
                        + life.writtenEnd
                        + ", start "
                        + life.acknowledgedStart
                        + " to "
                        + life.attemptedStart
                        + ", line "
                        + life.line
                        + "\nlast operations:\n  "
                        + String.join(
                                "\n  ",
                                trace.subList(
                                        Math.max(0, trace.size() - TRACE_LINES), trace.size())),
                cause);
    }
}
