// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster.guides;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.model.HostPort;
import io.taffrail.node.NodeProcess;
import io.taffrail.testsupport.EnvironmentFailure;
import io.taffrail.testsupport.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.regex.Pattern;

/**
 * Shell in which the blocks of a page run one after another, with free ports in place of those on
 * the page.
 */
final class GuideShell implements AutoCloseable {
    private static final String DONE = "the block has ended";

    private final Queue<String> blocks = new ArrayDeque<>();
    private final Map<String, HostPort> ports = new HashMap<>();
    private final Process bash;

    GuideShell(Path page, Path folder) throws IOException {
        this(List.of(page), folder);
    }

    GuideShell(List<Path> pages, Path folder) throws IOException {
        StringBuilder joined = new StringBuilder();
        for (Path page : pages) {
            joined.append(Files.readString(page));
        }
        String text =
                Pattern.compile("\\b96[567][012]\\b")
                        .matcher(joined)
                        .replaceAll(port -> "" + address(port.group()).port());
        Pattern.compile("```sh\n(.*?)```", Pattern.DOTALL)
                .matcher(text)
                .results()
                .forEach(block -> blocks.add(block.group(1)));
        Path program =
                Files.writeString(
                        folder.resolve("taffrail"),
                        "#!/bin/sh\nexec '%s' io.taffrail.cli.Main \"$@\"\n"
                                .formatted(String.join("' '", NodeProcess.presentProgram())));
        Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
        ProcessBuilder builder =
                new ProcessBuilder("bash", "-eu")
                        .directory(folder.toFile())
                        .redirectErrorStream(true);
        builder.environment().keySet().removeIf(name -> name.startsWith("TAFFRAIL_"));
        builder.environment().put("PATH", folder + ":" + System.getenv("PATH"));
        builder.environment().put("XDG_CONFIG_HOME", folder.resolve("no-profiles").toString());
        bash = builder.start();
        run("trap 'kill -9 $(jobs -p)' EXIT");
    }

    /** Returns the address that replaces a port of the page. */
    HostPort address(String port) {
        return ports.computeIfAbsent(port, any -> FreePorts.next());
    }

    boolean hasNext() {
        return !blocks.isEmpty();
    }

    /** Runs the next block, which must contain the text. Returns its output. */
    String next(String expected) throws IOException {
        assertThat(blocks.element()).contains(expected);
        return run(blocks.remove());
    }

    /** Returns the one block that contains the text, wherever it is on the pages. */
    String block(String text) {
        List<String> found = blocks.stream().filter(block -> block.contains(text)).toList();
        assertThat(found).as("blocks with '%s'", text).hasSize(1);
        return found.get(0);
    }

    /** Returns the blocks that {@link #next} has not run. */
    List<String> blocks() {
        return List.copyOf(blocks);
    }

    String run(String commands) throws IOException {
        bash.outputWriter()
                .append("{ %s\n} </dev/null; echo '%s'\n".formatted(commands, DONE))
                .flush();
        StringBuilder output = new StringBuilder();
        for (String line = ""; !line.endsWith(DONE); output.append(line).append('\n')) {
            line = bash.inputReader().readLine();
            if (line == null) {
                throw EnvironmentFailure.ofFailedProgram(commands + "\nfailed", output.toString());
            }
        }
        return output.toString();
    }

    @Override
    public void close() {
        List<ProcessHandle> started = bash.descendants().toList();
        bash.destroyForcibly();
        started.forEach(ProcessHandle::destroyForcibly);
    }
}
