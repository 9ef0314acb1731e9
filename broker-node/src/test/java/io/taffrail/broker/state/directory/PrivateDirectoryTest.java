// SPDX-License-Identifier: Apache-2.0
package io.taffrail.broker.state.directory;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.taffrail.logstore.files.FileSystem;
import io.taffrail.logstore.files.NioFileSystem;
import io.taffrail.testsupport.ForwardingFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests who may read a data directory on a real disk. */
final class PrivateDirectoryTest {
    private final FileSystem files = new NioFileSystem();
    @TempDir private Path folder;

    private static String modeOf(Path path) throws IOException {
        return Integer.toOctalString((Integer) Files.getAttribute(path, "unix:mode") % 4096);
    }

    private static void chmod(String mode, Path path) throws IOException {
        Files.setAttribute(path, "unix:mode", Integer.parseInt(mode, 8));
    }

    @Test
    void onlyItsOwnerEntersANewDirectory() throws IOException {
        Path data = folder.resolve("data");

        DataDirectory.open(files, data, 0).close();

        assertThat(modeOf(data)).isEqualTo("700");
        assertThat(modeOf(data.resolve(DataDirectory.LOGS))).endsWith("0");
        assertThat(modeOf(data.resolve(NodeProperties.FILE_NAME))).endsWith("0");
    }

    @Test
    void nodeClosesAnOpenDirectoryAndLeavesItsGroupAlone() throws IOException {
        chmod("2775", folder);

        DataDirectory.open(files, folder, 0).close();

        assertThat(modeOf(folder)).isEqualTo("2770");
    }

    @Test
    void nodeClosesTheContentsOfAVolumeThatItDoesNotOwn() throws IOException {
        DataDirectory.open(files, folder, 0).close();
        chmod("755", folder.resolve(DataDirectory.LOGS));
        FileSystem foreignRoot =
                new ForwardingFileSystem(files) {
                    @Override
                    public boolean closeToOthers(Path path) {
                        return !path.equals(folder) && files.closeToOthers(path);
                    }
                };

        DataDirectory.open(foreignRoot, folder, 0).close();

        assertThat(modeOf(folder.resolve(DataDirectory.LOGS))).isEqualTo("750");
    }

    @Test
    void aDirectoryWithOtherContentsKeepsItsMode() throws IOException {
        Files.createFile(folder.resolve("index.html"));
        chmod("755", folder);

        assertThatThrownBy(() -> DataDirectory.open(files, folder, 0))
                .hasMessageContaining("is not empty");

        assertThat(modeOf(folder)).isEqualTo("755");
    }
}
