// SPDX-License-Identifier: Apache-2.0
package io.taffrail.client.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Process of {@code taffrail test-node}. It ends when its stdin closes, so also with this JVM. */
final class NodeProgram {
    /** Long, because the launcher of a clone may have to build first. */
    private static final Duration START_PATIENCE = Duration.ofMinutes(5);

    private static final Duration STOP_PATIENCE = Duration.ofSeconds(30);

    private final Process process;
    private final Path stderr;
    private String addresses = ""; // the line of JSON with which the node reports that it is ready

    private NodeProgram(Process process, Path stderr) {
        this.process = process;
        this.stderr = stderr;
    }

    static NodeProgram start(Optional<Path> installation, Map<String, String> settings)
            throws IOException, InterruptedException {
        String program =
                installation
                        .map(path -> Files.isDirectory(path) ? path.resolve("bin/taffrail") : path)
                        .map(Path::toString)
                        .orElse("taffrail");
        List<String> command = new ArrayList<>(List.of(program, "test-node"));
        settings.forEach((key, value) -> command.addAll(List.of("--set", key + "=" + value)));
        Path stderr = Files.createTempFile("taffrail-node", ".log");
        NodeProgram node;
        try {
            node =
                    new NodeProgram(
                            new ProcessBuilder(command).redirectError(stderr.toFile()).start(),
                            stderr);
        } catch (IOException e) {
            Files.delete(stderr);
            throw new IOException(
                    "cannot run "
                            + program
                            + ": set TAFFRAIL to the folder of a distribution, or put taffrail on the PATH",
                    e);
        }
        node.awaitReady();
        return node;
    }

    private void awaitReady() throws IOException, InterruptedException {
        FutureTask<String> ready =
                new FutureTask<>(() ->
                        process.inputReader(UTF_8)
                                .lines()
                                .filter(line -> line.startsWith("{"))
                                .findFirst()
                                .orElseThrow());
        Thread.ofPlatform().daemon().name("taffrail-test-node").start(ready);
        try {
            addresses = ready.get(START_PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new IOException(
                    "the test node did not start: " + new String(Files.readAllBytes(stderr), UTF_8),
                    e);
        } finally {
            if (addresses.isEmpty()) {
                stop();
            }
        }
    }

    String address(String name) {
        Matcher field = Pattern.compile('"' + name + "\"\\s*:\\s*\"([^\"]+)\"").matcher(addresses);
        if (!field.find()) {
            throw new IllegalStateException(
                    "expected '" + name + "' from the node, but found " + addresses);
        }
        return field.group(1);
    }

    void stop() throws IOException, InterruptedException {
        try {
            process.getOutputStream().close();
            if (!process.waitFor(STOP_PATIENCE.toSeconds(), TimeUnit.SECONDS)) {
                process.descendants().forEach(ProcessHandle::destroyForcibly);
                process.destroyForcibly();
            }
        } finally {
            Files.deleteIfExists(stderr);
        }
    }
}
