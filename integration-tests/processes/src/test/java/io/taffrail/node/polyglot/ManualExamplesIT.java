// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.polyglot;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.manual.Page;
import io.taffrail.manual.Page.Block;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.node.Taffrail;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the code blocks of the pages for application developers, in their order. Only the address of
 * the node is replaced. A block in the language {@code output} must be the output of the block
 * before it. A block in {@code text} is a drawing, or output that differs from run to run.
 */
@ExtendWith(SharedNode.class)
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@Tag("clients")
class ManualExamplesIT {
    /** Commands that the build itself, {@code PackageIT} and {@code SharedNode} stand for. */
    private static final Set<List<String>> RUN_ELSEWHERE =
            Set.of(
                    List.of("bin/taffrail", "quickstart"),
                    List.of("bin/taffrail", "server"),
                    List.of("mvn", "verify"),
                    List.of("mvn", "package", "-DskipTests"));

    /** Word that a shell passes on unchanged: text in single quotes, or harmless characters. */
    private static final Pattern WORD = Pattern.compile("'([^']*)'|([\\w@=:,./-]+)");

    private static NodeProcess node;
    private static JavaExamples java;

    @TempDir private Path folder;
    private PythonSession python; // null until the page needs it

    static List<String> pages() {
        return List.of(
                "README.md",
                "docs/concepts/topics.md",
                "docs/clients/java.md",
                "docs/reference/java.md",
                "docs/recipes/stubs.md");
    }

    @BeforeAll
    static void compile(NodeProcess shared, @TempDir Path classes) throws IOException {
        node = shared;
        List<List<String>> examples = new ArrayList<>();
        for (String page : pages()) {
            examples.add(
                    blocks(page).stream()
                            .filter(block -> block.language().equals("java"))
                            .map(ManualExamplesIT::code)
                            .toList());
        }
        java = JavaExamples.compile(examples, classes);
    }

    @AfterAll
    static void unload() throws IOException {
        if (java != null) {
            java.close();
        }
    }

    @AfterEach
    void endPython() {
        if (python != null) {
            python.close();
        }
    }

    @ParameterizedTest
    @MethodSource("pages")
    void examplesRunAndPrintWhatThePageSays(String page) throws IOException {
        List<Block> blocks = blocks(page);
        assertThat(blocks).isNotEmpty();
        String output = "";
        for (Block block : blocks) {
            String place = page + ":" + block.line();
            if (block.language().equals("output")) {
                assertThat(output).as("output before %s", place).isEqualTo(block.code());
            } else {
                output = run(block, place);
            }
        }
    }

    /** The page's own topic has one partition, which cannot show a member that leaves too early. */
    @Test
    void theMemberWithStubsReadsALongPartitionBesideShortOnes() throws IOException {
        String fill =
                """
                import grpc
                from taffrail.v1 import log_service_pb2 as api, log_service_pb2_grpc as rpc
                channel = grpc.insecure_channel("%s")
                record = api.NewRecord(key=b"k", value=b"x" * 1000)
                for partition, count in [(0, 1), (1, 1)] + [(2, 500)] * 6:
                    request = api.AppendRequest(topic="uneven", partition=partition, records=[record] * count)
                    _ = rpc.LogServiceStub(channel).Append(request)

                """;
        String member =
                blocks("docs/recipes/stubs.md").stream()
                        .map(Block::code)
                        .filter(code -> code.contains("groups.Consume("))
                        .findFirst()
                        .orElseThrow()
                        .replace("refunds", "uneven")
                        .replace("refund-totals", "uneven-totals");
        runCommands("taffrail topic create uneven --partitions 3");

        String printed = python().run(fill.formatted(node.api()) + member);

        assertThat(printed.lines().count()).isEqualTo(3002);
    }

    private String run(Block block, String place) throws IOException {
        try {
            return switch (block.language()) {
                case "sh" -> runCommands(block.code());
                case "java" -> java.run(code(block));
                case "python" -> python().run(code(block));
                case "text" -> "";
                default -> throw new AssertionError("use sh, java, python, output or text");
            };
        } catch (ReflectiveOperationException | AssertionError e) {
            throw new AssertionError("the block at " + place + " does not run", e);
        }
    }

    private PythonSession python() throws IOException {
        if (python == null) {
            python = PythonSession.start(folder);
        }
        return python;
    }

    /** Runs the commands in this process, because a JVM for each would take a second. */
    private String runCommands(String lines) throws IOException {
        Taffrail taffrail = new Taffrail(Files.createTempDirectory(folder, "sh"), node.api());
        StringBuilder output = new StringBuilder();
        for (String line : lines.lines().toList()) {
            List<String> words = words(line.replaceFirst(" +# .*", ""));
            if (!RUN_ELSEWHERE.contains(words)) {
                assertThat(words.get(0)).as("program in %s", line).matches("(bin/)?taffrail");
                String[] arguments = words.stream().skip(1).toArray(String[]::new);
                output.append(taffrail.runHere(arguments).requireDone().out());
            }
        }
        return output.toString();
    }

    private static List<String> words(String command) {
        assertThat(WORD.matcher(command).replaceAll("w"))
                .as("only plain words can be run without a shell: %s", command)
                .matches("w( +w)*");
        return WORD.matcher(command)
                .results()
                .map(word -> Objects.requireNonNullElse(word.group(1), word.group(2)))
                .toList();
    }

    private static List<Block> blocks(String page) throws IOException {
        return Page.read(Path.of("../..", page)).blocks();
    }

    private static String code(Block block) {
        return PrintedCode.forNode(block.code(), node);
    }
}
