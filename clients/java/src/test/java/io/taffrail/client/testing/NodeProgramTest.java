// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeProgramTest {
    @TempDir private Path folder;

    @Test
    void aMissingProgramSaysWhatToDo() {
        assertThatThrownBy(() -> NodeProgram.start(Optional.of(folder), Map.of()))
                .hasMessageContaining("set TAFFRAIL");
    }

    @Test
    void aFailedStartShowsStderr() throws IOException {
        Path program =
                Files.writeString(
                        folder.resolve("taffrail"), "#!/bin/sh\necho \"refused $*\" >&2\nexit 2\n");
        assertThat(program.toFile().setExecutable(true)).isTrue();

        assertThatThrownBy(() -> NodeProgram.start(Optional.of(program), Map.of("a", "b")))
                .hasMessageContaining("refused test-node --set a=b");
    }
}
