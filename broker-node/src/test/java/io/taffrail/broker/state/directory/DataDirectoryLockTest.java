// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.files.NioFileSystem;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the data directory on a real disk: its lock, and the content of its files. */
final class DataDirectoryLockTest {
    @TempDir private Path temporary;

    private DataDirectory open(Path directory) throws DataDirectoryException {
        return DataDirectory.open(new NioFileSystem(), directory, 1);
    }

    @Test
    void keepsASecondOneOut() throws IOException {
        Path directory = temporary.resolve("a/b/data");
        try (DataDirectory first = open(directory)) {
            assertThat(first.path()).isEqualTo(directory);
            assertThatThrownBy(() -> open(directory))
                    .isInstanceOf(DataDirectoryException.class)
                    .hasMessageContaining(directory + " is in use")
                    .hasMessageContaining("process " + ProcessHandle.current().pid())
                    .hasMessageContaining(directory.resolve("lock").toString());
        }
        open(directory).close();
    }

    /** POSIX releases all locks of a process on a file when any of its descriptors is closed. */
    @Test
    void keepsOtherProcessesOutAfterASecondOneHereWasRefused() throws Exception {
        Path link = Files.createSymbolicLink(temporary.resolve("link"), temporary.resolve("data"));
        try (DataDirectory first = open(temporary.resolve("data"))) {
            assertThatThrownBy(() -> open(first.path())).hasMessageContaining("is in use");
            assertThatThrownBy(() -> open(link)).hasMessageContaining("is in use");
            assertThat(lockElsewhere(first.path().resolve("lock"))).isEqualTo("refused");
        }
        assertThat(lockElsewhere(temporary.resolve("data/lock"))).isEqualTo("taken");
    }

    private static String lockElsewhere(Path file) throws Exception {
        Process other =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-cp",
                                System.getProperty("java.class.path"),
                                Locker.class.getName(),
                                file.toString())
                        .redirectErrorStream(true)
                        .start();
        String said = new String(other.getInputStream().readAllBytes(), UTF_8).strip();
        assertThat(other.waitFor()).isZero();
        return said;
    }

    /** Process that tries to lock a file. */
    static final class Locker {
        private Locker() {}

        public static void main(String[] args) throws IOException {
            try (FileChannel file = FileChannel.open(Path.of(args[0]), WRITE)) {
                System.out.println(file.tryLock() == null ? "refused" : "taken");
            }
        }
    }

    @Test
    void letsGoWhenOpeningFails() throws IOException {
        Path foreign = Files.writeString(temporary.resolve("holiday.jpg"), "x");
        assertThatThrownBy(() -> open(temporary)).isInstanceOf(DataDirectoryException.class);
        Files.delete(foreign);
        open(temporary).close();
    }

    @Test
    void refusesAFileInPlaceOfADirectory() throws IOException {
        Path file = Files.writeString(temporary.resolve("data"), "x");
        assertThatThrownBy(() -> open(file))
                .isInstanceOf(DataDirectoryException.class)
                .hasMessageContaining("It must be a directory");
    }

    @Test
    void writesFilesThatPeopleCanRead() throws IOException {
        try (DataDirectory directory = open(temporary)) {
            directory.joinCluster("c-1");
            assertThat(Files.readString(temporary.resolve("node.properties")))
                    .matches(
                            "taffrail-node 1\nformat_version 5\nnode_id 1\ndirectory_id "
                                    + directory.directoryId()
                                    + "\ncluster_id c-1\ncrc32c [0-9a-f]{8}\n");
            directory.storeBrokerEpoch(7);
            assertThat(Files.readString(temporary.resolve("broker-state")))
                    .matches(
                            "taffrail-broker-state 1\nbroker_epoch 7\n(boot_id \\S+\n)?(disk_attachment \\S+\n)?"
                                    + "metadata_term 0\nmetadata_index 0\nhorizons_checked true\ncrc32c [0-9a-f]{8}\n");
        }
    }
}
