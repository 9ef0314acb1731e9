// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.manual.Page;
import io.taffrail.node.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Function;

/** Runner of the programs in the README of a package. */
final class Readme {
    private Readme() {}

    /** Runs each program that is followed by a block {@code output}, and compares. All must be. */
    static void runExamples(
            Toolchain toolchain, Path project, String bootstrap, Function<Path, Command> runner)
            throws IOException {
        List<Page.Block> blocks =
                toolchain.readme().blocks().stream()
                        .filter(block -> !block.language().equals("sh"))
                        .toList();
        assertThat(blocks).isNotEmpty();
        for (int i = 0; i < blocks.size(); i += 2) {
            Path file =
                    Files.createDirectories(project.resolve("example" + i))
                            .resolve("main." + toolchain.extension());
            Files.writeString(file, blocks.get(i).code().replace("localhost:9650", bootstrap));
            Path output = file.resolveSibling("output");
            runner.apply(file).in(project).printingTo(output).run().requireDone();
            assertThat(blocks.get(i + 1).language()).isEqualTo("output");
            assertThat(output)
                    .as("output of line %d", blocks.get(i).line())
                    .hasContent(blocks.get(i + 1).code());
        }
    }
}
