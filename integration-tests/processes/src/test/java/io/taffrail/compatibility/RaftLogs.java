// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import io.taffrail.node.Command;
import io.taffrail.node.Release;
import io.taffrail.node.ReleasedBuild;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;
import org.assertj.core.api.Assertions;

/** Recordings of the controllers' log, and the runner of the program that writes them. */
final class RaftLogs {
    private static final Path TESTS = Path.of("ratis-controller/src/test");
    private static final Path OWN_TESTS = Path.of("../..").resolve(TESTS);
    private static final Path JDK = Path.of(System.getProperty("java.home"), "bin");

    private RaftLogs() {}

    /** Compiles {@code LogRecorder} against a release and its tests, and returns what it writes. */
    static byte[] writtenBy(Release release, Path folder) throws Exception {
        Path assertions =
                Path.of(
                        Assertions.class
                                .getProtectionDomain()
                                .getCodeSource()
                                .getLocation()
                                .toURI());
        String classPath =
                String.join(
                        File.pathSeparator,
                        folder.toString(),
                        assertions.toString(),
                        ReleasedBuild.of(release).classPath());
        Path tests = ReleasedBuild.sources(release).resolve(TESTS).resolve("java");
        Command.of(
                        JDK.resolve("javac"),
                        "-proc:none",
                        "-d",
                        folder,
                        "-cp",
                        classPath,
                        "-sourcepath",
                        tests,
                        OWN_TESTS.resolve("released/LogRecorder.java"),
                        OWN_TESTS.resolve("released/FurtherCommands.java"))
                .run()
                .requireDone();
        Path logs = folder.resolve("logs");
        Command.of(
                        JDK.resolve("java"),
                        "-cp",
                        classPath,
                        "io.taffrail.controller.ratis.LogRecorder",
                        release.featureLevel(),
                        logs)
                .run()
                .requireDone();
        return Files.readAllBytes(logs);
    }

    private static Path file(Release release) {
        return OWN_TESTS.resolve("resources/released/level-" + release.featureLevel() + ".gz");
    }

    static byte[] read(Release release) throws IOException {
        try (InputStream in = new GZIPInputStream(Files.newInputStream(file(release)))) {
            return in.readAllBytes();
        }
    }

    static void write(Release release, byte[] logs) throws IOException {
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(file(release)))) {
            out.write(logs);
        }
    }
}
