// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node;

import io.taffrail.testsupport.EnvironmentFailure;
import io.taffrail.workload.Deadline;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The machine's nginx, as one process with its files in a folder. */
public record Nginx(Process process) implements AutoCloseable {
    /** Starts it with the content of the block {@code http}, and waits until it listens. */
    public static Nginx start(Path parent, String http) throws Exception {
        Command.of("nginx", "-v").runToInstall();
        Path folder = Files.createTempDirectory(parent, "nginx");
        String paths =
                Stream.of("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
                        .map(kind -> kind + "_temp_path " + kind + ";")
                        .collect(Collectors.joining());
        Files.writeString(
                folder.resolve("nginx.conf"),
                "daemon off; master_process off; pid pid; events {} http { access_log off; "
                        + paths
                        + http
                        + "\n}");
        Path log = folder.resolve("log");
        Process process =
                new ProcessBuilder(
                                "nginx",
                                "-e",
                                "stderr",
                                "-p",
                                folder.toString(),
                                "-c",
                                "nginx.conf")
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        if (!Deadline.isMet(() -> !process.isAlive() || Files.exists(folder.resolve("pid")))
                || !process.isAlive()) {
            boolean isAlive = process.isAlive();
            process.destroyForcibly();
            throw EnvironmentFailure.ofStart("nginx", isAlive, Files.readString(log));
        }
        return new Nginx(process);
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }
}
