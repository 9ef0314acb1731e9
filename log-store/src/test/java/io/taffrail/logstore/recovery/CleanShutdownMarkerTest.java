// SPDX-License-Identifier: Apache-2.0
package io.taffrail.logstore.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.logstore.files.NioFileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CleanShutdownMarkerTest {
    private final NioFileSystem files = new NioFileSystem();

    @TempDir Path folder;

    @Test
    void countsOnce() throws IOException {
        CleanShutdownMarker mark =
                new CleanShutdownMarker(42, Map.of("orders-3.id", 17L, "a name with spaces", 0L));
        mark.write(files, folder);
        assertThat(CleanShutdownMarker.take(files, folder)).contains(mark);
        assertThat(CleanShutdownMarker.take(files, folder)).isEmpty();
    }

    @Test
    void doesNotCountWhenDamaged() throws IOException {
        new CleanShutdownMarker(42, Map.of("orders-3.id", 17L)).write(files, folder);
        Path file = folder.resolve("clean-shutdown");
        Files.writeString(file, Files.readString(file).replace("17", "71"));
        assertThat(CleanShutdownMarker.take(files, folder)).isEmpty();
        assertThat(file).doesNotExist();
    }
}
