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

    /**
     * Runs each program, and compares with the block {@code output} that follows it. Code without
     * such a block is the transaction example.
     */
    static void runExamples(
            Toolchain toolchain, Path project, String bootstrap, Function<Path, Command> runner)
            throws IOException {
        Page.Block test = test(toolchain);
        List<Page.Block> blocks =
                toolchain.readme().blocks().stream()
                        .filter(block -> !block.language().equals("sh") && !block.equals(test))
                        .toList();
        assertThat(blocks).isNotEmpty();
        for (int i = 0; i < blocks.size(); i++) {
            Path file =
                    Files.createDirectories(project.resolve("example" + i))
                            .resolve("main." + toolchain.extension());
            Page.Block example = blocks.get(i);
            boolean isProgram =
                    i + 1 < blocks.size() && blocks.get(i + 1).language().equals("output");
            String program =
                    isProgram ? example.code() : aroundTransaction(toolchain, example.code());
            String expected = isProgram ? blocks.get(++i).code() : "received 5 EUR\n";
            Files.writeString(file, program.replace("localhost:9650", bootstrap));
            Path output = file.resolveSibling("output");
            runner.apply(file).in(project).printingTo(output).run().requireDone();
            assertThat(output).as("output of line %d", example.line()).hasContent(expected);
        }
    }

    /** Runs the example of an application's test, which starts a node of its own. */
    static void runTest(Toolchain toolchain, Path project) throws IOException {
        Path file =
                Files.createDirectories(project.resolve("tests"))
                        .resolve("orders_test." + toolchain.extension());
        Files.writeString(file, test(toolchain).code());
        SharedDistribution.offerTo(toolchain.test(project, file)).in(project).run().requireDone();
    }

    private static Page.Block test(Toolchain toolchain) throws IOException {
        int heading =
                Files.readAllLines(toolchain.source().resolve("README.md")).indexOf("## Tests");
        assertThat(heading).as("line of the heading 'Tests'").isPositive();
        return toolchain.readme().blocks().stream()
                .filter(block -> block.line() > heading)
                .findFirst()
                .orElseThrow();
    }

    private static String aroundTransaction(Toolchain toolchain, String example)
            throws IOException {
        assertThat(example.lines())
                .as("an example without a block 'output'")
                .hasSizeLessThanOrEqualTo(5);
        Path frame =
                Path.of(
                        "src/test/resources/readme",
                        "transaction." + toolchain.extension() + ".txt");
        return Files.readString(frame).replace("EXAMPLE", example);
    }
}
