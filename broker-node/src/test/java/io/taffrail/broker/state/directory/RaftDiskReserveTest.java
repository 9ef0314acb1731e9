// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.testsupport.SimulatedDisk;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class RaftDiskReserveTest {
    private static final Path DATA = Path.of("/data");
    private static final Path FILE = DATA.resolve(RaftDiskReserve.FILE_NAME);

    private final SimulatedDisk disk = new SimulatedDisk(1);
    private final RaftDiskReserve spare = new RaftDiskReserve(disk, DATA, 16 << 20);

    RaftDiskReserveTest() throws IOException {
        disk.createDirectories(DATA);
        spare.keep();
    }

    @Test
    void freesOnlyWhatIsLackingAndFillsAgain() throws IOException {
        leaveFree(0);
        spare.makeRoom(8192);
        spare.makeRoom(8192);
        spare.keep();
        assertThat(disk.usableBytes(DATA)).isEqualTo(RaftDiskReserve.STEP_BYTES + 8192);

        leaveFree(16 << 20);
        spare.keep();
        assertThat(disk.size(FILE)).isEqualTo(2 << 20);
    }

    @Test
    void aProgramThatTakesEveryFreeByteLeavesHalfForRaft() throws IOException {
        for (int i = 0; i < 100; i++) {
            leaveFree(0);
            spare.keep();
        }
        assertThat(disk.size(FILE)).isEqualTo(1 << 20);

        spare.makeRoom(0);
        assertThat(disk.usableBytes(DATA)).isEqualTo(RaftDiskReserve.STEP_BYTES);
    }

    private void leaveFree(long bytes) throws IOException {
        disk.setCapacityBytes(disk.totalBytes(DATA) - disk.usableBytes(DATA) + bytes);
    }
}
