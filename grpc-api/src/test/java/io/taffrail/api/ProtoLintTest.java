// SPDX-License-Identifier: Apache-2.0
package io.taffrail.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs {@code buf} on the .proto files. {@code buf} is installed from npm. If that fails, the test
 * is skipped, or fails if {@code CI=true}.
 */
class ProtoLintTest {
    private static final String BUF_VERSION = System.getProperty("buf.version");
    private static final Path HOME = Path.of("target", "buf-" + BUF_VERSION);
    private static final Path BUF = HOME.resolve(Path.of("node_modules", ".bin", "buf"));
    private static final int TIMEOUT_SECONDS = 60;

    @BeforeAll
    static void install() throws IOException, InterruptedException {
        if (Files.exists(BUF)) {
            return;
        }
        Files.createDirectories(HOME);
        String pack = "@bufbuild/buf@" + BUF_VERSION;
        try {
            Outcome outcome =
                    run(
                            List.of(
                                    "npm",
                                    "install",
                                    "--no-audit",
                                    "--no-fund",
                                    "--prefix",
                                    HOME.toString(),
                                    pack));
            if (outcome.exitCode() != 0) {
                cannotRun("npm cannot install " + pack + ": " + outcome.output());
            }
        } catch (IOException e) {
            cannotRun("npm is not available: " + e.getMessage());
        }
    }

    private static void cannotRun(String why) {
        assertThat(System.getenv("CI")).as(why).isNotEqualTo("true");
        abort("the .proto files are not checked: " + why);
    }

    @Test
    void followsTheStandardRules() throws IOException, InterruptedException {
        assertThat(buf("lint")).isEqualTo(new Outcome(0, ""));
    }

    @Test
    void isFormatted() throws IOException, InterruptedException {
        assertThat(buf("format", "src/main/protobuf", "--diff", "--exit-code"))
                .isEqualTo(new Outcome(0, ""));
    }

    /** Programs that were generated from the released files must work with this build. */
    @ParameterizedTest
    @ValueSource(strings = {"df2bdd5", "d6adb3f"})
    void keepsTheReleasedMessagesAndMethods(String commit)
            throws IOException, InterruptedException {
        Path released = Path.of("target", "released", commit);
        copy(Path.of("src", "test", "released", commit), released.resolve("protobuf"));
        copy(Path.of("target", "imported-protos"), released.resolve("imported-protos"));
        Files.writeString(
                released.resolve("buf.yaml"),
                "version: v2\nmodules:\n  - path: protobuf\n  - path: imported-protos\n");
        assertThat(buf("breaking", "src/main/protobuf", "--against", released + "/protobuf"))
                .as(
                        "the .proto files lack something that the released build offers: restore it."
                                + " A replacement gets a new name and a new number")
                .isEqualTo(new Outcome(0, ""));
    }

    private static void copy(Path from, Path to) throws IOException {
        try (Stream<Path> files = Files.walk(from)) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Path copy = to.resolve(from.relativize(file));
                Files.createDirectories(copy.getParent());
                Files.copy(file, copy, StandardCopyOption.REPLACE_EXISTING);
            }
        }
    }

    private static Outcome buf(String... arguments) throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of(BUF.toString()));
        command.addAll(List.of(arguments));
        return run(command);
    }

    private static Outcome run(List<String> command) throws IOException, InterruptedException {
        Path output = Files.createTempFile(HOME, "output", ".txt");
        Process process =
                new ProcessBuilder(command)
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            return new Outcome(-1, "still running after " + TIMEOUT_SECONDS + " s");
        }
        return new Outcome(process.exitValue(), Files.readString(output));
    }

    private record Outcome(int exitCode, String output) {}
}
