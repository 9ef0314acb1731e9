// SPDX-License-Identifier: Apache-2.0
package io.taffrail.compatibility;

import io.taffrail.client.Credentials;
import io.taffrail.conformance.NodePackage;
import io.taffrail.node.Command;
import io.taffrail.node.polyglot.Python;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.UnaryOperator;

/** Client package of this tree or of a released one, which is used from a copy of its folder. */
enum ClientPackage {
    PYTHON(ReleasedNames.PYTHON, "py") {
        @Override
        void build(Path copy) throws IOException {
            Python.ready();
        }

        @Override
        Command command(Path copy, Path program) {
            return Command.of(Python.INTERPRETER, "-B", program)
                    .with("PYTHONPATH", copy.resolve("src").toString());
        }
    },
    GO(ReleasedNames.GO, "go") {
        @Override
        void build(Path copy) {
            Command.of("go", "mod", "download").in(copy).runToInstall();
        }

        @Override
        Command command(Path copy, Path program) {
            // The other tests have compiled the libraries with these flags.
            return Command.of("go", "run", program).with("GOFLAGS", "-race -trimpath");
        }
    },
    NODE(ReleasedNames.NODE, "mjs") {
        @Override
        void build(Path copy) throws IOException {
            NodePackage.installLibraries(copy);
            Command.of(copy.resolve("node_modules/.bin/tsc"), "--noCheck")
                    .in(copy)
                    .run()
                    .requireDone();
        }

        @Override
        void installCurrent(Path copy) throws IOException {
            Path built = NodePackage.built();
            Command.of("cp", "-R", "package.json", "tsconfig.json", "src", "build", copy)
                    .in(built)
                    .run()
                    .requireDone();
            Files.createSymbolicLink(copy.resolve("node_modules"), built.resolve("node_modules"));
        }

        @Override
        Command command(Path copy, Path program) {
            return Command.of("node", program);
        }
    };

    private final ReleasedNames released;
    private final String extension;

    ClientPackage(ReleasedNames released, String extension) {
        this.released = released;
        this.extension = extension;
    }

    abstract void build(Path copy) throws IOException;

    abstract Command command(Path copy, Path program);

    ReleasedNames released() {
        return released;
    }

    /** Copies the package of a source tree into an empty folder, and builds it there. */
    void install(Path tree, Path copy) throws IOException {
        String script = "tar -c --exclude=node_modules --exclude=build . | tar -x -C \"$0\"";
        Command.of("bash", "-o", "pipefail", "-c", script, copy)
                .in(tree.resolve("clients").resolve(name().toLowerCase(Locale.ROOT)))
                .run()
                .requireDone();
        build(copy);
    }

    /** Puts the built package of this tree into an empty folder. */
    void installCurrent(Path copy) throws IOException {
        install(Path.of("../.."), copy);
    }

    /** Returns the public names of an installed package. */
    SortedSet<String> names(Path copy) throws IOException {
        String lister = Files.readString(Path.of("../conformance/names/names." + extension));
        return new TreeSet<>(run(copy, lister).lines().toList());
    }

    /** Runs source code that uses an installed package, and returns its stdout. */
    String run(Path copy, String code) throws IOException {
        return run(copy, code, command -> command);
    }

    /**
     * Does the same as a user with a password. The code must name no address, or packages ignore
     * the environment.
     */
    String runAs(Credentials user, String address, Path copy, String code) throws IOException {
        return run(
                copy,
                code,
                command ->
                        command.with("TAFFRAIL_BOOTSTRAP", address)
                                .with(
                                        "TAFFRAIL_CLIENT_TLS_CA",
                                        user.tlsCa().orElseThrow().toString())
                                .with(
                                        "TAFFRAIL_CLIENT_TOKEN_FILE",
                                        user.tokenFile().orElseThrow().toString()));
    }

    private String run(Path copy, String code, UnaryOperator<Command> setting) throws IOException {
        Path program = Files.writeString(copy.resolve("main." + extension), code);
        Path output = copy.resolve("output.txt");
        setting.apply(command(copy, program)).in(copy).printingTo(output).run().requireDone();
        return Files.readString(output);
    }
}
