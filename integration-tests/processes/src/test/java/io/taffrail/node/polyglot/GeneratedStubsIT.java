// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.polyglot;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.node.Command;
import io.taffrail.testseed.BuildSlice;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.jar.JarFile;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands in the README that generate stubs, each in an empty folder and with a copy of
 * this checkout that was never built. If the README names no version of a package, the tests use
 * their own.
 */
class GeneratedStubsIT {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final Set<String> NOT_IN_A_CHECKOUT = Set.of("target", ".git");
    private static final Pattern IMPORT = Pattern.compile("(?m)^import \"(.+)\";");

    private static final String NAME_WHAT_FAILS = "trap 'echo \"failed: $BASH_COMMAND\"' ERR\n";
    private static final Pattern INSTALLATION =
            Pattern.compile(
                    "(?m)^failed: (\\S*pip|npm|go) install |Could not transfer artifact|offline mode");

    @TempDir private static Path checkout;

    @TempDir private Path project;
    private final List<Path> links = new ArrayList<>();

    @BeforeAll
    static void copyCheckout() throws IOException {
        Files.walkFileTree(
                ROOT,
                new SimpleFileVisitor<>() {
                    @Override
                    public FileVisitResult preVisitDirectory(Path dir, BasicFileAttributes unused)
                            throws IOException {
                        if (NOT_IN_A_CHECKOUT.contains(dir.getFileName().toString())) {
                            return FileVisitResult.SKIP_SUBTREE;
                        }
                        Files.createDirectories(copyOf(dir));
                        return FileVisitResult.CONTINUE;
                    }

                    @Override
                    public FileVisitResult visitFile(Path file, BasicFileAttributes unused)
                            throws IOException {
                        Files.copy(file, copyOf(file));
                        return FileVisitResult.CONTINUE;
                    }
                });
    }

    /** Deletes links before JUnit deletes the folder, because it logs a warning for each. */
    @AfterEach
    void deleteLinks() throws IOException {
        for (Path link : links) {
            Files.delete(link);
        }
    }

    private static Path copyOf(Path path) {
        return checkout.resolve(ROOT.relativize(path));
    }

    private Command shell(String script) {
        return Command.of("bash", "-e", "-c", script)
                .in(project)
                .with("TAFFRAIL", checkout.toString());
    }

    private Command readme(String language) throws IOException {
        return shell(NAME_WHAT_FAILS + ReadmeCommands.toGenerateStubsFor(language));
    }

    /**
     * Skips the test if a registry of packages cannot be reached. All other failures are faults.
     */
    private static void generate(Command command) throws IOException {
        Command.Outcome outcome = command.run();
        if (outcome.exitCode() != 0 && INSTALLATION.matcher(outcome.output()).find()) {
            Command.skip(outcome.output());
        }
        assertThat(outcome.exitCode()).as(outcome.output()).isZero();
    }

    private interface Check {
        void run() throws IOException;
    }

    /**
     * Tests Python or Node in each build. The commands for Go and Java compile for up to a minute.
     */
    @Test
    void languageOfThisBuildHasStubs() throws IOException {
        List<Check> languages =
                List.of(this::pythonImportsItsStubs, this::nodeHasTypesOfBothServices);
        languages.get(BuildSlice.of(languages.size())).run();
    }

    @Test
    @Tag("soak")
    void pythonImportsItsStubs() throws IOException {
        Command.of("python3", "--version").runToInstall();
        generate(readme("Python").with("PIP_CONSTRAINT", Python.requirements().toString()));
        Command.Outcome imported =
                shell(".venv/bin/python -c 'import taffrail.v1.log_service_pb2_grpc'").run();
        assertThat(imported.exitCode()).as(imported.output()).isZero();
    }

    @Test
    @Tag("soak")
    void nodeHasTypesOfBothServices() throws IOException {
        Command.of("npm", "--version").runToInstall();
        Files.copy(Python.scripts().resolve("package.json"), project.resolve("package.json"));
        generate(readme("Node"));
        assertThat(project.resolve("stubs/taffrail/v1/LogService.ts")).exists();
        assertThat(project.resolve("stubs/taffrail/v1/AdminService.ts")).exists();
        assertThat(project.resolve("stubs/google/rpc/Status.ts")).exists();
    }

    /** The system's protoc is that of the Python package, which is the same program. */
    @Test
    @Tag("soak")
    void goHasStubsOfBothServices() throws IOException {
        Command.of("go", "version").runToInstall();
        Command.of("mvn", "--version").runToInstall();
        Path programs = Files.createDirectory(project.resolve("programs"));
        Path protoc = programs.resolve("protoc");
        Files.writeString(
                protoc,
                "#!/bin/sh\nexec '%s' -m grpc_tools.protoc \"$@\"\n"
                        .formatted(Python.ready().interpreter()));
        assertThat(protoc.toFile().setExecutable(true)).isTrue();
        generate(
                readme("Go")
                        .with("GOBIN", programs.toString())
                        .with("PATH", programs + ":" + System.getenv("PATH")));
        assertThat(project.resolve("taffrail/v1/log_service_grpc.pb.go")).exists();
        assertThat(project.resolve("taffrail/v1/admin_service_grpc.pb.go")).exists();
        assertThat(importsMissingIn(checkout.resolve("grpc-api/target/protos"))).isEmpty();
    }

    private static List<String> importsMissingIn(Path protos) throws IOException {
        try (Stream<Path> files = Files.walk(protos)) {
            return files.filter(Files::isRegularFile)
                    .flatMap(file -> IMPORT.matcher(read(file)).results())
                    .map(found -> found.group(1))
                    .filter(imported -> !Files.exists(protos.resolve(imported)))
                    .toList();
        }
    }

    private static String read(Path file) {
        try {
            return Files.readString(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Installs the artifact into a separate Maven repository, which links to all other artifacts.
     */
    @Test
    @Tag("soak")
    void javaHasStubsInAnArtifact() throws IOException {
        Command.of("mvn", "--version").runToInstall();
        Path shared =
                Path.of(
                        System.getProperty(
                                "localRepository",
                                System.getProperty("user.home") + "/.m2/repository"));
        Path repository = Files.createDirectory(project.resolve("repository"));
        link(shared, repository, "io");
        link(shared.resolve("io"), Files.createDirectory(repository.resolve("io")), "taffrail");
        generate(readme("Java").with("MAVEN_OPTS", "-Dmaven.repo.local=" + repository));
        Path artifact = repository.resolve("io/taffrail/grpc-api/0.1.0-SNAPSHOT");
        try (JarFile jar = new JarFile(artifact.resolve("grpc-api-0.1.0-SNAPSHOT.jar").toFile())) {
            assertThat(jar.getEntry("io/taffrail/api/v1/LogServiceGrpc.class")).isNotNull();
        }
        try (JarFile protos =
                new JarFile(artifact.resolve("grpc-api-0.1.0-SNAPSHOT-protos.jar").toFile())) {
            assertThat(protos.getEntry("taffrail/v1/log_service.proto")).isNotNull();
            assertThat(protos.getEntry("google/rpc/status.proto")).isNotNull();
        }
    }

    private void link(Path from, Path to, String without) throws IOException {
        try (Stream<Path> entries = Files.list(from)) {
            for (Path entry : entries.toList()) {
                if (!entry.getFileName().toString().equals(without)) {
                    links.add(Files.createSymbolicLink(to.resolve(entry.getFileName()), entry));
                }
            }
        }
    }
}
