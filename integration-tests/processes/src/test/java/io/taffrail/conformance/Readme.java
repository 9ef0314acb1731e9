// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.partitioningBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.manual.Page;
import io.taffrail.node.Command;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/** Runner of the programs in the README, the guide and the reference of a client library. */
final class Readme {
    private static final Set<String> NOT_RUN = Set.of("sh", "text");

    private Readme() {}

    /**
     * Runs each program of the three pages in order, and compares with the block {@code output}
     * that follows it. Code without such a block is the transaction example.
     */
    static void runExamples(
            Toolchain toolchain, Path project, String bootstrap, Function<Path, Command> runner)
            throws IOException {
        Page.Block test = test(toolchain);
        Path readme = toolchain.source().resolve("README.md");
        int number = 0;
        for (Path page : List.of(readme, toolchain.guide(), toolchain.reference())) {
            List<Page.Block> blocks =
                    Page.read(page).blocks().stream()
                            .filter(each -> !NOT_RUN.contains(each.language()))
                            .filter(each -> !each.equals(test))
                            .toList();
            assertThat(blocks).as("programs of %s", page).isNotEmpty();
            for (int i = 0; i < blocks.size(); i++) {
                Page.Block example = blocks.get(i);
                String place = Toolchain.ROOT.relativize(page) + ":" + example.line();
                boolean isProgram =
                        i + 1 < blocks.size() && blocks.get(i + 1).language().equals("output");
                String program =
                        isProgram
                                ? example.code()
                                : aroundTransaction(toolchain, example.code(), place);
                String expected = isProgram ? blocks.get(++i).code() : "received 5 EUR\n";
                Path file =
                        Files.createDirectories(project.resolve("example" + number++))
                                .resolve("main." + toolchain.extension());
                Files.writeString(file, program.replace("localhost:9650", bootstrap));
                Path output = file.resolveSibling("output");
                Command.Outcome outcome = runner.apply(file).in(project).printingTo(output).run();
                assertThat(outcome.exitCode()).as("%s: %s", place, outcome.output()).isZero();
                assertThat(output).as("output of %s", place).hasContent(expected);
            }
        }
    }

    /** Returns the first code of a page in a language. */
    static String first(Page page, String language) {
        return page.blocks().stream()
                .filter(block -> block.language().equals(language))
                .findFirst()
                .orElseThrow()
                .code();
    }

    /** Makes a source file of a Java example, which has imports and then statements. */
    static String asJavaProgram(String example) {
        Map<Boolean, String> parts =
                example.lines()
                        .collect(partitioningBy(line -> line.startsWith("import "), joining("\n")));
        return "%s\nclass Main { public static void main(String[] args) throws Exception {\n%s\n}}"
                .formatted(parts.get(true), parts.get(false));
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
        int heading = Files.readAllLines(toolchain.guide()).indexOf("## Tests");
        assertThat(heading).as("line of the heading 'Tests'").isPositive();
        return Page.read(toolchain.guide()).blocks().stream()
                .filter(block -> block.line() > heading)
                .findFirst()
                .orElseThrow();
    }

    private static String aroundTransaction(Toolchain toolchain, String example, String place)
            throws IOException {
        assertThat(example.lines())
                .as("%s, an example without a block 'output'", place)
                .hasSizeLessThanOrEqualTo(5);
        Path frame =
                Path.of(
                        "src/test/resources/readme",
                        "transaction." + toolchain.extension() + ".txt");
        return Files.readString(frame).replace("EXAMPLE", example);
    }
}
