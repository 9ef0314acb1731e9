// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.polyglot;

import static org.assertj.core.api.Assertions.assertThat;

import io.taffrail.manual.Page;
import io.taffrail.node.Command;
import io.taffrail.node.NodeProcess;
import io.taffrail.node.SharedNode;
import io.taffrail.testsupport.Prerequisites;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs the commands in {@code docs/reference/api.md} that generate stubs, each in an empty folder,
 * and the programs that use them. If the page names no version of a package, the tests use their
 * own. The commands for Go and Java compile for up to a minute, so only the soak runs them.
 */
@ExtendWith(SharedNode.class)
@Tag("clients")
class GeneratedStubsIT {
    private static final Path ROOT = Path.of("../..").toAbsolutePath().normalize();
    private static final Set<String> NOT_IN_A_CHECKOUT = Set.of("target", ".git");
    private static final Pattern IMPORT = Pattern.compile("(?m)^import \"(.+)\";");

    private static final String NAME_WHAT_FAILS = "trap 'echo \"failed: $BASH_COMMAND\"' ERR\n";
    private static final Pattern INSTALLATION =
            Pattern.compile(
                    "(?m)^failed: (\\S*pip|npm|go) install |Could not transfer artifact|offline mode");

    private static final Pattern PYTHON_INSTALLATION =
            Pattern.compile("python3 -m venv \\.venv\n\\.venv/bin/pip install (.+)\n");

    @TempDir private Path checkout;
    @TempDir private Path project;
    private final List<Path> links = new ArrayList<>();

    /** Creates a source tree that was never built, for the commands that run Maven. */
    private void copyCheckout() throws IOException {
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

    private Path copyOf(Path path) {
        return checkout.resolve(ROOT.relativize(path));
    }

    private Command shell(String script) {
        return Command.of("bash", "-e", "-c", script)
                .in(project)
                .with("TAFFRAIL", checkout.toString())
                .with("PROTOS", ROOT.resolve("grpc-api/target/protos").toString());
    }

    private Command printed(String commands) {
        return shell(NAME_WHAT_FAILS + commands);
    }

    /**
     * Skips the test if a registry of packages cannot be reached. All other failures are faults.
     */
    private static void generate(Command command) throws IOException {
        Command.Outcome outcome = command.run();
        if (outcome.exitCode() != 0 && INSTALLATION.matcher(outcome.output()).find()) {
            throw Prerequisites.missing(outcome.output());
        }
        outcome.requireDone();
    }

    @Test
    void everyBlockOfThePageHasATest() throws IOException {
        assertThat(Page.read(PrintedCode.API).blocks())
                .filteredOn(block -> !block.language().equals("text"))
                .map(Page.Block::code)
                .containsExactly(
                        PrintedCode.commands("Protos"),
                        PrintedCode.commands("Python"),
                        PrintedCode.commands("Node"),
                        PrintedCode.program("js"),
                        PrintedCode.commands("Go"),
                        PrintedCode.program("go"),
                        PrintedCode.commands("Java"),
                        PrintedCode.commands("Shell")); // BufCurlIT
    }

    /** Uses the packages that other tests have installed, in place of the first two commands. */
    @Test
    void pythonImportsItsStubs() throws IOException {
        Matcher installation = PYTHON_INSTALLATION.matcher(PrintedCode.commands("Python"));
        assertThat(installation.find()).as("the commands install packages").isTrue();
        assertThat(Files.readAllLines(Python.requirements()))
                .map(line -> line.replaceFirst("==.*", ""))
                .contains(installation.group(1).split(" ", -1));
        Path installed = Python.ready().interpreter().getParent().getParent();
        links.add(Files.createSymbolicLink(project.resolve(".venv"), installed));

        generate(printed(installation.replaceFirst("")));

        assertPythonImportsAllServices();
    }

    @Test
    @Tag("soak")
    void pythonInstallsWhatItsStubsNeed() throws IOException {
        Command.of("python3", "--version").runToInstall();
        generate(
                printed(PrintedCode.commands("Python"))
                        .with("PIP_CONSTRAINT", Python.requirements().toString()));

        assertPythonImportsAllServices();
    }

    private void assertPythonImportsAllServices() throws IOException {
        String modules = "log_service_pb2_grpc, group_service_pb2_grpc, admin_service_pb2_grpc";
        shell(".venv/bin/python -B -c 'from taffrail.v1 import " + modules + "'")
                .run()
                .requireDone();
    }

    @Test
    void nodeHasTypesOfAllServicesAndReadsItsRecord(NodeProcess node) throws IOException {
        Command.of("npm", "--version").runToInstall();
        Files.copy(Python.scripts().resolve("package.json"), project.resolve("package.json"));
        generate(
                printed(PrintedCode.commands("Node"))
                        .with("npm_config_prefer_offline", "true")
                        .with("npm_config_audit", "false"));

        assertThat(List.of("LogService.ts", "GroupService.ts", "AdminService.ts"))
                .allSatisfy(
                        file -> assertThat(project.resolve("stubs/taffrail/v1/" + file)).exists());
        assertThat(project.resolve("stubs/google/rpc/Status.ts")).exists();
        writeProgram("js", node);
        assertThat(shell("node main.js").run().requireDone()).contains("from Node\n");
    }

    /** Writes the page's program to {@code main.LANGUAGE}, and creates its topic. */
    private void writeProgram(String language, NodeProcess node) throws IOException {
        Files.writeString(
                project.resolve("main." + language),
                PrintedCode.forNode(PrintedCode.program(language), node));
        PrintedCode.createTopicOfPrograms(node, project);
    }

    /** The system's protoc is that of the Python package, which is the same program. */
    @Test
    @Tag("soak")
    void goHasStubsOfAllServicesAndReadsItsRecord(NodeProcess node) throws IOException {
        Command.of("go", "version").runToInstall();
        Command.of("mvn", "--version").runToInstall();
        copyCheckout();
        Files.copy(Python.scripts().resolve("go.mod"), project.resolve("go.mod"));
        Path programs = Files.createDirectory(project.resolve("programs"));
        Path protoc = programs.resolve("protoc");
        Files.writeString(
                protoc,
                "#!/bin/sh\nexec '%s' -m grpc_tools.protoc \"$@\"\n"
                        .formatted(Python.ready().interpreter()));
        assertThat(protoc.toFile().setExecutable(true)).isTrue();
        generate(
                printed(PrintedCode.commands("Protos") + PrintedCode.commands("Go"))
                        .with("GOBIN", programs.toString())
                        .with("PATH", programs + ":" + System.getenv("PATH")));
        assertThat(project.resolve("taffrail/v1/log_service_grpc.pb.go")).exists();
        assertThat(project.resolve("taffrail/v1/group_service_grpc.pb.go")).exists();
        assertThat(project.resolve("taffrail/v1/admin_service_grpc.pb.go")).exists();
        assertThat(importsMissingIn(checkout.resolve("grpc-api/target/protos"))).isEmpty();
        writeProgram("go", node);
        assertThat(shell("go run .").run().requireDone()).contains("from Go\n");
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
        copyCheckout();
        Path shared =
                Path.of(
                        System.getProperty(
                                "localRepository",
                                System.getProperty("user.home") + "/.m2/repository"));
        Path repository = Files.createDirectory(project.resolve("repository"));
        link(shared, repository, "io");
        link(shared.resolve("io"), Files.createDirectory(repository.resolve("io")), "taffrail");
        generate(
                printed(PrintedCode.commands("Java"))
                        .with("MAVEN_OPTS", "-Dmaven.repo.local=" + repository));
        String version = System.getProperty("taffrail.version");
        Path artifact = repository.resolve("io/taffrail/grpc-api/" + version);
        try (JarFile jar = new JarFile(artifact.resolve("grpc-api-" + version + ".jar").toFile())) {
            assertThat(jar.getEntry("io/taffrail/api/v1/LogServiceGrpc.class")).isNotNull();
        }
        try (JarFile protos =
                new JarFile(artifact.resolve("grpc-api-" + version + "-protos.jar").toFile())) {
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
