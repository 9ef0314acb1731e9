// SPDX-License-Identifier: Apache-2.0
package io.taffrail.conformance;

import io.taffrail.node.Command;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Runs the linters and the own tests of the client packages, and installs them as a user does. */
@Timeout(900)
@ExtendWith(SharedNode.class)
@Tag("clients")
class PackagesIT {
    @TempDir private Path folder;

    @ParameterizedTest
    @EnumSource
    void passesItsLintersAndTests(Toolchain toolchain, NodeProcess node) throws IOException {
        String home = Toolchain.distribution(folder).toString();
        for (Command check : toolchain.checks(folder)) {
            check.with("TAFFRAIL_TEST_NODE", node.api().toString())
                    .with("TAFFRAIL", home)
                    .run()
                    .requireDone();
        }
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

    @Tag("soak")
    @Test
    void pythonInstallsFromAGitUrl() throws IOException {
        String install = "pip install \"git+file://$TAFFRAIL#subdirectory=clients/python\"";

        installAndRun(Toolchain.PYTHON, install, Toolchain.ROOT);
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
