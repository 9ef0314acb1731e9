// SPDX-License-Identifier: Apache-2.0
package io.taffrail.ci;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Command;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

class VersionTest {
    @Test
    void allPackagesAndTheChartHaveTheVersionOfTheJars() throws IOException {
        assertThat(
                        Command.of(Path.of("../../dist/version").toAbsolutePath())
                                .run()
                                .requireDone()
                                .strip())
                .isEqualTo(System.getProperty("taffrail.version"));
    }
}
