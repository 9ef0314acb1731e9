// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node;

import io.taffrail.testsupport.EnvironmentFailure;
import io.taffrail.testsupport.Prerequisites;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Program that is not part of these tests, with its arguments and environment. */
public final class Command {
    private static final Duration TIMEOUT = Duration.ofMinutes(5);

    private final List<String> words;
    private final Map<String, String> environment = new LinkedHashMap<>();
    private Path folder = Path.of("").toAbsolutePath();
    private Optional<Path> printed = Optional.empty();

    private Command(List<String> words) {
        this.words = List.copyOf(words);
    }

    /**
     * Result of a program.
     *
     * @param output text from stdout and stderr
     */
    public record Outcome(int exitCode, String output) {
        /** Returns the output, or fails with it if the exit code is not 0. */
        public String requireDone() {
            if (exitCode != 0) {
                throw EnvironmentFailure.ofFailedProgram("exit code " + exitCode, output);
            }
            return output;
        }
    }

    public static Command of(Object program, Object... arguments) {
        List<String> words = new ArrayList<>(List.of(program.toString()));
        for (Object argument : arguments) {
            words.add(argument.toString());
        }
        return new Command(words);
    }

    /** Sets an environment variable. */
    public Command with(String name, String value) {
        environment.put(name, value);
        return this;
    }

    /** Sets the working directory. Default: the one of the tests. */
    public Command in(Path workingFolder) {
        folder = workingFolder;
        return this;
    }

    /** Writes stdout to a file, so that the outcome has only stderr. */
    public Command printingTo(Path file) {
        printed = Optional.of(file);
        return this;
    }

    /**
     * Runs the program to its end.
     *
     * @throws IOException if there is no such program
     */
    public Outcome run() throws IOException {
        Path output = Files.createTempFile("command", ".txt");
        try {
            ProcessBuilder builder =
                    new ProcessBuilder(words)
                            .directory(folder.toFile())
                            .redirectErrorStream(printed.isEmpty())
                            .redirectError(output.toFile())
                            .redirectOutput(printed.orElse(output).toFile());
            builder.environment().putAll(environment);
            return new Outcome(exitCode(builder.start(), output), Files.readString(output));
        } finally {
            Files.delete(output);
        }
    }

    private int exitCode(Process process, Path output) throws IOException {
        try {
            if (process.waitFor(TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
                return process.exitValue();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        process.destroyForcibly();
        String soFar = new String(Files.readAllBytes(output), StandardCharsets.UTF_8);
        throw EnvironmentFailure.ofSlowProgram(words + " did not end in time", soFar);
    }

    /**
     * Runs a step of an installation. If it fails, skips the test, or fails it under {@code
     * CI=true}.
     */
    public void runToInstall() {
        Optional<String> obstacle = obstacle();
        if (obstacle.isPresent()) {
            throw Prerequisites.missing(obstacle.get());
        }
    }

    private Optional<String> obstacle() {
        try {
            Outcome outcome = run();
            return outcome.exitCode() == 0
                    ? Optional.empty()
                    : Optional.of(words + " failed: " + outcome.output());
        } catch (IOException e) {
            return Optional.of(e.getMessage());
        }
    }
}
