// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.recovery.CleanShutdownMarker;
import io.taffrail.testsupport.PowerCut;
import io.taffrail.testsupport.SimulatedClock;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.testsupport.StopMode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests the move of a data directory to a recovered cluster (P24). */
final class StoppedDirectoryTest {
    private static final Path DIRECTORY = Path.of("/srv/data");
    private static final String FORMER = "former";
    private static final UUID RECOVERED = new UUID(1, 2);

    private final SimulatedMachine machine = new SimulatedMachine();

    private DataDirectory start(SimulatedDisk disk) throws IOException {
        return DataDirectory.open(disk, DIRECTORY, 1, machine, new SimulatedClock());
    }

    private SimulatedDisk ofAController(long seed) throws IOException {
        SimulatedDisk disk = new SimulatedDisk(seed);
        try (DataDirectory directory = start(disk)) {
            directory.joinCluster(FORMER);
            directory.storeBrokerEpoch(5);
            directory.writeCleanMark(new CleanShutdownMarker(5, Map.of()));
            writeRaft(disk, directory.raftDirectory(), FORMER);
            disk.syncDirectory(DIRECTORY);
        }
        return disk;
    }

    private static void writeRaft(SimulatedDisk disk, Path folder, String clusterId)
            throws IOException {
        disk.createDirectories(folder.resolve(clusterId));
        disk.syncDirectory(folder);
    }

    private void recover(SimulatedDisk disk) throws IOException {
        try (StoppedDirectory directory = StoppedDirectory.open(disk, DIRECTORY, machine)) {
            if (directory.clusterId().equals(FORMER)) {
                directory.moveTo(
                        RECOVERED,
                        Optional.of(folder -> writeRaft(disk, folder, RECOVERED.toString())));
            }
            directory.replaceRaft(FORMER);
        }
    }

    @Test
    void aRecoveryThatAPowerFailureInterruptsCanBeRepeated() throws IOException {
        for (StopMode mode : StopMode.values()) {
            for (PowerCut cut : PowerCut.values()) {
                int at = 1;
                while (!recoversBeforeTheFailure(at, mode, cut)) {
                    assertThat(++at).as("operations of a recovery").isLessThan(100);
                }
            }
        }
    }

    private boolean recoversBeforeTheFailure(int at, StopMode mode, PowerCut cut)
            throws IOException {
        SimulatedDisk disk = ofAController(at);
        disk.stopAt(disk.operations() + at, mode);
        boolean finished = true;
        try {
            recover(disk);
        } catch (IOException e) {
            finished = false;
        }
        disk.powerCut(cut);
        try (StoppedDirectory directory = StoppedDirectory.open(disk, DIRECTORY, machine)) {
            boolean moved = !directory.clusterId().equals(FORMER);
            assertThat(moved || !finished).as("a finished recovery is durable").isTrue();
            assertThat(moved || disk.exists(DIRECTORY.resolve("raft/" + FORMER)))
                    .as("the former cluster keeps its log")
                    .isTrue();
        }
        if (!finished) {
            recover(disk);
        }

        assertThat(disk.list(DIRECTORY.resolve("raft")))
                .containsExactly(DIRECTORY.resolve("raft/" + RECOVERED));
        assertThat(disk.exists(DIRECTORY.resolve("raft.former/" + FORMER))).isTrue();
        try (DataDirectory directory = start(disk)) {
            assertThat(directory.clusterId()).hasValue(RECOVERED.toString());
            assertThat(directory.cleanMark()).isPresent();
        }
        return finished;
    }

    @Test
    void onlyRestartsOfTheMachineAfterTheRecoveryCount() throws IOException {
        SimulatedDisk disk = ofAController(1);
        machine.reboot();
        recover(disk);
        try (DataDirectory directory = start(disk)) {
            assertThat(directory.sameBoot()).isTrue();
        }

        machine.reboot();
        recover(disk);
        try (DataDirectory directory = start(disk)) {
            assertThat(directory.sameBoot()).isFalse();
        }
    }
}
