// SPDX-License-Identifier: Apache-2.0
package io.taffrail.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Command;
import io.taffrail.node.NodeProcess;
import io.taffrail.workload.Deadline;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Shell of an operator, in a folder with a copy of {@code deploy}. Its {@code kubectl} and {@code
 * helm} use only the named context, and its {@code taffrail} runs in the first pod.
 */
record Terminal(Path folder) {
    static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();

    static Terminal open(Path folder, String context) throws IOException {
        Terminal terminal = new Terminal(folder);
        Files.createDirectory(folder.resolve("bin"));
        terminal.define("kubectl", "'%s' --context '%s'".formatted(find("kubectl"), context));
        terminal.define("helm", "'%s' --kube-context '%s'".formatted(find("helm"), context));
        terminal.define("taffrail", "kubectl -n logs exec taffrail-0 -- taffrail");
        terminal.define(
                "outside-taffrail",
                "%s '%s' io.taffrail.cli.Main"
                        .formatted(
                                System.getProperty("kubernetes.beside", ""),
                                String.join("' '", NodeProcess.presentProgram())));
        terminal.run(
                "mkdir deploy; cp -R '%1$s/helm' '%1$s/kubernetes' deploy"
                        .formatted(ROOT.resolve("deploy")));
        return terminal;
    }

    private static String find(String program) throws IOException {
        return Command.of("sh", "-c", "command -v $0 || ! echo $0 is not installed", program)
                .run()
                .requireDone()
                .strip();
    }

    private void define(String name, String command) throws IOException {
        Path file =
                Files.writeString(
                        folder.resolve("bin").resolve(name),
                        "#!/bin/sh\nexec " + command + " \"$@\"\n");
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwx------"));
    }

    private String path() {
        return folder.resolve("bin") + ":" + System.getenv("PATH");
    }

    Command.Outcome attempt(String script) throws IOException {
        return Command.of("bash", "-euo", "pipefail", "-c", script)
                .in(folder)
                .with("PATH", path())
                .run();
    }

    /** Runs a script that must succeed, and returns its output. */
    String run(String script) throws IOException {
        Command.Outcome outcome = attempt(script);
        assertThat(outcome.exitCode()).as("%s%n%s", script, outcome.output()).isZero();
        return outcome.output();
    }

    /** Runs a script that must fail, and returns its output. */
    String refused(String script) throws IOException {
        Command.Outcome outcome = attempt(script);
        assertThat(outcome.exitCode()).as("%s%n%s", script, outcome.output()).isNotZero();
        return outcome.output();
    }

    String kubectl(String arguments) throws IOException {
        return run("kubectl -n logs " + arguments);
    }

    /** Repeats a script until its output contains a text. */
    void await(String script, String text) throws Exception {
        if (!Deadline.isMet(
                Duration.ofMinutes(3),
                () -> {
                    rest();
                    return attempt(script).output().contains(text);
                })) {
            assertThat(attempt(script).output()).as(script).contains(text);
        }
    }

    /** Spaces out questions, because each starts a process on the machine whose pauses count. */
    static void rest() throws InterruptedException {
        TimeUnit.SECONDS.sleep(1);
    }

    /** Runs a command in the background for the time of some work. */
    void alongside(String command, CheckerPod.Work work) throws Exception {
        ProcessBuilder builder =
                new ProcessBuilder("bash", "-c", command)
                        .directory(folder.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(folder.resolve("background.log").toFile());
        builder.environment().put("PATH", path());
        Process process = builder.start();
        try {
            work.run();
        } finally {
            process.descendants().forEach(ProcessHandle::destroy);
            process.destroy();
        }
    }
}
