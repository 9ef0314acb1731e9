// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.taffrail.node.Command;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs the linters and the own tests of the client packages, and installs them as a user does. */
@Timeout(900)
@ExtendWith(SharedNode.class)
@Tag("clients")
class PackagesIT {
    private static final Duration LIMIT_OF_A_PACKAGE = Duration.ofMinutes(15);

    /** The packages' own tests mostly wait, while the linters of another package compute. */
    private static final ExecutorService THREADS = Executors.newFixedThreadPool(2);

    @TempDir private static Path toolsFolder;
    @TempDir private Path folder;

    @AfterAll
    static void stop() {
        THREADS.shutdownNow();
    }

    /** Queues the checks of all packages, and returns their results. */
    static List<Named<Future<?>>> startChecks(NodeProcess node) {
        return Stream.of(Toolchain.values())
                .map(each -> Named.<Future<?>>of(each.name(), submit(each, node)))
                .toList();
    }

    private static Future<?> submit(Toolchain toolchain, NodeProcess node) {
        return THREADS.submit(
                () -> assertTimeout(LIMIT_OF_A_PACKAGE, () -> check(toolchain, node)));
    }

    private static void check(Toolchain toolchain, NodeProcess node) throws IOException {
        Path own = Files.createDirectory(toolsFolder.resolve(toolchain.name()));
        for (Command check : toolchain.checks(own)) {
            SharedDistribution.offerTo(check)
                    .with("TAFFRAIL_TEST_NODE", node.api().toString())
                    .run()
                    .requireDone();
        }
    }

    @ParameterizedTest
    @MethodSource("startChecks")
    void passesItsLintersAndTests(Future<?> result) throws Exception {
        Tasks.resultOf(result);
    }

    @Test
    void theGeneratedStubsAreCurrent() throws IOException {
        Command generate = Command.of(Toolchain.CLIENTS.resolve("generate"), "--install");
        generate.runToInstall();

        Command.of(Toolchain.CLIENTS.resolve("generate"), "--check").run().requireDone();
    }

    @Tag("soak")
    @ParameterizedTest
    @EnumSource
    void installsFromACloneAsItsReadmeSays(Toolchain toolchain) throws IOException {
        Path clone = folder.resolve("clone");
        Command.of("git", "clone", "--quiet", Toolchain.ROOT, clone).runToInstall();

        installAndRun(toolchain, toolchain.readme().blocks().get(0).code(), clone);
    }

    /** Installs in an empty folder, with the newest libraries that fit, and runs the examples. */
    private void installAndRun(Toolchain toolchain, String install, Path source)
            throws IOException {
        Path project = Files.createDirectory(folder.resolve("project"));
        String first =
                switch (toolchain) {
                    case PYTHON -> "python3 -m venv .venv; . .venv/bin/activate";
                    case GO -> "go mod init example";
                    case NODE -> "npm init --yes";
                };
        Toolchain.shell(project, first).runToInstall();

        Toolchain.shell(project, "PATH=$PWD/.venv/bin:$PATH\n" + install)
                .with("TAFFRAIL", source.toString())
                .run()
                .requireDone();

        String program =
                switch (toolchain) {
                    case PYTHON -> ".venv/bin/python";
                    case GO -> "go run";
                    case NODE -> "node";
                };
        try (NodeProcess node = NodeProcess.start(Files.createDirectory(folder.resolve("node")))) {
            Readme.runExamples(
                    toolchain,
                    project,
                    node.api().toString(),
                    file -> Toolchain.shell(project, program + " " + file));
        }
    }
}
