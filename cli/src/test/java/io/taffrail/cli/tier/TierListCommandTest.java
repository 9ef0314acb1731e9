// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli.tier;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.cli.Cli;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests {@code tier list} on a directory. */
class TierListCommandTest {
    @Test
    void aForgottenPrefixDiffersFromAnEmptyStore(@TempDir Path root) throws IOException {
        Files.writeString(Files.createDirectories(root.resolve("prod/stores")).resolve("id"), "x");

        assertThat(Cli.run("tier", "list", root).err()).contains("with its prefix");
        assertThat(Cli.run("tier", "list", root.resolve("prod")).err())
                .contains("has no topics")
                .doesNotContain("with its prefix");
    }
}
