// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.abort;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** The program {@code podman}, which runs containers. */
final class Podman {
    private static final int TIMEOUT_SECONDS = 300;

    private Podman() {}

    /**
     * Result of a command.
     *
     * @param output text from stdout and stderr
     */
    record Outcome(int exitCode, String output) {}

    /** Skips the test if this machine cannot run containers of an image. */
    static void require(String image) throws IOException {
        if (!"root".equals(System.getProperty("user.name"))) {
            skip("they need root, because the test connects to their addresses");
        }
        try {
            if (run(List.of("image", "exists", image)).exitCode() != 0) {
                skip("there is no image " + image + "; to build it: deploy/image/build");
            }
        } catch (IOException e) {
            skip(e.getMessage());
        }
    }

    private static void skip(String obstacle) {
        abort("the containers of the StatefulSet are not tested: " + obstacle);
    }

    /** Runs a command that must succeed, and returns its output without the last line break. */
    static String done(String... words) throws IOException {
        return done(List.of(words));
    }

    /** Runs a command that must succeed, and returns its output without the last line break. */
    static String done(List<String> words) throws IOException {
        Outcome outcome = run(words);
        assertThat(outcome.exitCode()).as("podman %s: %s", words, outcome.output()).isZero();
        return outcome.output().strip();
    }

    /**
     * Runs a command to its end.
     *
     * @throws IOException if there is no podman
     */
    static Outcome run(List<String> words) throws IOException {
        Path output = Files.createTempFile("podman", ".txt");
        try {
            ProcessBuilder builder =
                    new ProcessBuilder("podman")
                            .redirectErrorStream(true)
                            .redirectOutput(output.toFile());
            builder.command().addAll(words);
            Process process = builder.start();
            if (!process.waitFor(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                process.destroyForcibly();
                throw new AssertionError(
                        "podman " + words + " did not end within " + TIMEOUT_SECONDS + " s");
            }
            return new Outcome(process.exitValue(), Files.readString(output));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("podman " + words + " was interrupted", e);
        } finally {
            Files.delete(output);
        }
    }
}
