// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.polyglot;

import io.taffrail.node.Command;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * Python with the packages of gRPC and generated stubs. {@code requirements.txt} lists the
 * packages. They are installed into {@code target} once, and again when that file changes.
 */
final class Python {
    private static final Path PROTOBUF = Path.of("../..", "grpc-api", "src", "main", "protobuf");
    private static final List<String> PUBLIC_FILES =
            List.of(
                    "taffrail/v1/records.proto",
                    "taffrail/v1/log_service.proto",
                    "taffrail/v1/group_service.proto",
                    "taffrail/v1/admin_service.proto");
    private static final Path HOME = Path.of("target", "polyglot-python").toAbsolutePath();
    private static final Path INTERPRETER = HOME.resolve(Path.of("venv", "bin", "python"));
    private static final Path INSTALLED = HOME.resolve("installed.txt"); // written last
    private static final Path STUBS = HOME.resolve("stubs");
    private static final Path GENERATED = HOME.resolve("generated.txt"); // written last
    private static final Path LOCK = HOME.resolve("lock");

    /** Program that runs the compiler with the folders of google/rpc and google/protobuf. */
    private static final String GENERATOR =
            """
            import sys
            import sysconfig
            from grpc_tools import protoc
            packages = sysconfig.get_paths()["purelib"]
            more = ["-I", packages, "-I", packages + "/grpc_tools/_proto"]
            sys.exit(protoc.main(sys.argv + more))
            """;

    private final Path scripts;

    private Python(Path scripts) {
        this.scripts = scripts;
    }

    /**
     * Installs the packages and stubs if they are missing. Skips the test where that is not
     * possible.
     */
    static Python ready() throws IOException {
        Files.createDirectories(HOME);
        try (FileChannel lock =
                FileChannel.open(LOCK, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            var unused = lock.lock(); // until it is closed: tests run in several processes at once
            install();
            generateStubs();
        }
        return new Python(scripts());
    }

    /** Returns the folder with the modules and the lists of packages. */
    static Path scripts() {
        try {
            return Path.of(Python.class.getResource("/polyglot").toURI());
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns the file that pins the versions of packages. */
    static Path requirements() {
        return scripts().resolve("requirements.txt");
    }

    /** Returns a folder for the caches of tools, which is kept between builds. */
    static Path cache() {
        return HOME.resolve("cache");
    }

    /** Returns the program that runs Python with the packages. */
    Path interpreter() {
        return INTERPRETER;
    }

    private static void install() throws IOException {
        Path requirements = requirements();
        if (Files.exists(INSTALLED) && Files.mismatch(INSTALLED, requirements) < 0) {
            return;
        }
        Files.deleteIfExists(INSTALLED);
        Files.deleteIfExists(GENERATED); // the generator may be another version
        Command.of("python3", "-m", "venv", "--clear", HOME.resolve("venv")).runToInstall();
        Command.of(
                        INTERPRETER,
                        "-m",
                        "pip",
                        "install",
                        "--quiet",
                        "--disable-pip-version-check",
                        "--no-deps",
                        "--no-compile",
                        "--only-binary=:all:",
                        "--requirement",
                        requirements)
                .runToInstall();
        Files.copy(requirements, INSTALLED);
    }

    /**
     * Generates the stubs, unless those of the present {@code .proto} files are there. Another
     * process may be reading them.
     */
    private static void generateStubs() throws IOException {
        StringBuilder contract = new StringBuilder();
        for (String file : PUBLIC_FILES) {
            contract.append(Files.readString(PROTOBUF.resolve(file)));
        }
        if (Files.exists(GENERATED) && Files.readString(GENERATED).contentEquals(contract)) {
            return;
        }
        Files.deleteIfExists(GENERATED);
        Files.createDirectories(STUBS);
        List<Object> arguments =
                new ArrayList<>(
                        List.of(
                                "-c",
                                GENERATOR,
                                "-I",
                                PROTOBUF,
                                "--python_out=" + STUBS,
                                "--pyi_out=" + STUBS,
                                "--grpc_python_out=" + STUBS));
        arguments.addAll(PUBLIC_FILES);
        Command.Outcome outcome = Command.of(INTERPRETER, arguments.toArray()).run();
        if (outcome.exitCode() != 0) {
            throw new AssertionError("no stubs: " + outcome.output());
        }
        Files.writeString(GENERATED, contract);
    }

    /** Runs the unit tests of all modules {@code test_*.py}, in one process. */
    Command.Outcome testAll(String address) throws IOException {
        return Command.of(INTERPRETER, "-B", "-m", "unittest", "discover", "--verbose", scripts)
                .with("PYTHONPATH", scripts + File.pathSeparator + STUBS)
                .with("TAFFRAIL_ADDRESS", address)
                .run();
    }

    /** Returns how to run a tool of the packages, such as {@code ruff}, in a folder. */
    static Command tool(Path folder, String module, Object... arguments) {
        List<Object> all = new ArrayList<>(List.of("-B", "-m", module));
        all.addAll(List.of(arguments));
        return Command.of(INTERPRETER, all.toArray()).in(folder).with("MYPYPATH", STUBS.toString());
    }

    /** Returns how to start a program that uses the stubs. */
    static ProcessBuilder program(Path script, String... arguments) {
        List<String> words =
                new ArrayList<>(List.of(INTERPRETER.toString(), "-B", script.toString()));
        words.addAll(List.of(arguments));
        ProcessBuilder program = new ProcessBuilder(words);
        program.environment().put("PYTHONPATH", STUBS.toString());
        return program;
    }
}
