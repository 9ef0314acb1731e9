// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Taffrail;
import io.taffrail.node.Taffrail.Outcome;
import io.taffrail.testsupport.SimulatedDisk;
import io.taffrail.workload.Deadline;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Queue commands on a node whose disk something else has filled far into its reserve. */
@Timeout(120)
class FullDiskQueueTest {
    private static final long RESERVE_BYTES = 1L << 30;

    @Test
    void aCommandFailsQuicklyAndNamesTheTrimThatWorks(@TempDir Path folder) throws Exception {
        SimulatedDisk disk = new SimulatedDisk(1);
        disk.setCapacityBytes(2 * RESERVE_BYTES);
        try (SimulatedDiskNode node =
                new SimulatedDiskNode(
                        disk, folder.resolve("data"), "disk.reserve.bytes=" + RESERVE_BYTES)) {
            node.start();
            Taffrail taffrail = new Taffrail(folder, node.api());
            taffrail.runHere("topic", "create", "mail").requireDone();
            taffrail.runHere("queue", "create", "mailer", "--topic", "mail").requireDone();
            taffrail.runHere("produce", "mail", "--message", "job").requireDone();
            disk.setCapacityBytes(RESERVE_BYTES / 2);
            Deadline.await(
                    "the broker is read-only",
                    () -> taffrail.runHere("cluster", "health").exitCode() != 0);

            long startNanos = System.nanoTime();
            Outcome refused =
                    taffrail.runHere("queue", "reset", "mailer", "--to", "latest", "--yes");

            assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
                    .isLessThan(Duration.ofSeconds(10));
            assertThat(refused.err()).contains("is full", "taffrail topic trim");
            assertThat(taffrail.runHere("queue", "pause", "mailer").err())
                    .contains("nothing was changed");
            taffrail.runHere("topic", "trim", "mail", "--before", "latest", "--yes").requireDone();

            disk.setCapacityBytes(2 * RESERVE_BYTES);
            Deadline.await(
                    "the broker writes again",
                    () -> taffrail.runHere("cluster", "health").exitCode() == 0);
            assertThat(
                            taffrail.runHere("queue", "describe", "mailer", "-o", "json")
                                    .requireDone()
                                    .out())
                    .doesNotContain("\"paused\":true");
        }
    }
}
