// SPDX-License-Identifier: Apache-2.0
package io.taffrail.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runner for the program inside the test's process, with its streams in memory. */
public final class Cli {
    /** Folder without profiles, so that commands do not read those of the developer. */
    private static final String NO_PROFILES =
            Path.of("target", "no-profiles").toAbsolutePath().toString();

    private Cli() {}

    /** Returns these variables, and one that hides the developer's profiles. */
    static Map<String, String> isolated(Map<String, String> variables) {
        Map<String, String> all = new HashMap<>(variables);
        all.putIfAbsent("XDG_CONFIG_HOME", NO_PROFILES);
        return all;
    }

    /** Result of a run. */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    public record Result(int exitCode, byte[] output, String err) {
        public String out() {
            return new String(output, UTF_8);
        }

        public List<String> lines() {
            return out().lines().toList();
        }
    }

    public static Result run(Object... args) {
        return run(new byte[0], args);
    }

    public static Result run(byte[] in, Object... args) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Result rest = runInto(out, in, args);
        return new Result(rest.exitCode, out.toByteArray(), rest.err);
    }

    /** Runs the program as if a person had typed it, and then this answer. */
    public static Result runTyped(String answer, String... args) {
        return runTyped(new ByteArrayInputStream(answer.getBytes(UTF_8)), args);
    }

    public static Result runTyped(InputStream answer, String... args) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        Streams streams =
                new Streams(
                        answer,
                        new StandardOutput(out),
                        new StandardError(new PrintStream(err, true, UTF_8)),
                        true,
                        true);
        int exitCode = Main.run(streams, isolated(Map.of()), args);
        return new Result(exitCode, out.toByteArray(), err.toString(UTF_8));
    }

    /** Runs the program with only these environment variables. */
    static Result runWith(Map<String, String> environment, Object... args) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Result rest = runInto(out, environment, new byte[0], args);
        return new Result(rest.exitCode, out.toByteArray(), rest.err);
    }

    /** Runs the program with the test's own stdout. */
    public static Result runInto(OutputStream out, byte[] in, Object... args) {
        return runInto(out, Map.of(), in, args);
    }

    private static Result runInto(
            OutputStream out, Map<String, String> environment, byte[] in, Object... args) {
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exitCode =
                Main.run(
                        Streams.of(
                                new ByteArrayInputStream(in),
                                out,
                                new PrintStream(err, true, UTF_8),
                                false),
                        isolated(environment),
                        Stream.of(args).map(Object::toString).toArray(String[]::new));
        return new Result(exitCode, new byte[0], err.toString(UTF_8));
    }
}
