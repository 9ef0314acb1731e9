// SPDX-License-Identifier: Apache-2.0
package io.taffrail.node.start;

import static io.taffrail.testsupport.EnvironmentFailure.requireInTime;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests {@code bin/taffrail}, also for users who cannot write to the source tree. The tree is a
 * small copy. Java and Maven are scripts that print their arguments.
 */
@Tag("processes")
class LauncherTest {
    private static final Path LAUNCHER = Path.of("../../bin/taffrail");
    private final Instant built = Instant.now().minusSeconds(100);

    @TempDir private Path folder;
    private Path tree;
    private Path target;

    @BeforeEach
    void buildTree() throws IOException {
        assumeTrue(Files.exists(Path.of("/bin/bash")) || Files.exists(Path.of("/usr/bin/bash")));
        tree = folder.resolve("tree with blanks [1]");
        target = tree.resolve("cli/target");
        Files.createDirectories(tree.resolve("bin"));
        Files.copy(LAUNCHER, tree.resolve("bin/taffrail"));
        for (String part : List.of("java-options.sh", "class-cache.sh")) {
            Files.copy(LAUNCHER.resolveSibling(part), tree.resolve("bin").resolve(part));
        }
        for (String file :
                List.of(
                        "pom.xml",
                        "cli/pom.xml",
                        "cli/src/main/Main.java",
                        "cli/target/cli-1.jar",
                        "model/pom.xml",
                        "model/src/main/Model.java",
                        "model/target/model-1.jar")) {
            write(tree.resolve(file), "");
        }
        write(target.resolve("classpath"), tree.resolve("model/target/model-1.jar").toString());
        write(folder.resolve("jdk/release"), "JAVA_VERSION=\"25.0.1\"\n");
        writeCommand("jdk/bin/java", "echo \"java $*\"");
        writeCommand("jdk/bin/javac", "");
        writeCommand("tools/mvn", "echo \"mvn $*\"");
        letOthersRead();
    }

    @AfterEach
    void letOwnerWrite() throws IOException {
        Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private void write(Path file, String text) throws IOException {
        Files.createDirectories(file.getParent());
        Files.writeString(file, text);
        Files.setLastModifiedTime(file, FileTime.from(built));
    }

    private void writeCommand(String name, String script) throws IOException {
        write(folder.resolve(name), "#!/bin/sh\n" + script + "\n");
        Files.setPosixFilePermissions(
                folder.resolve(name), PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private void letOthersRead() throws IOException {
        try (Stream<Path> all = Files.walk(folder)) {
            for (Path path : all.toList()) {
                boolean runs = Files.isDirectory(path) || Files.isExecutable(path);
                Files.setPosixFilePermissions(
                        path, PosixFilePermissions.fromString(runs ? "rwxr-xr-x" : "rw-r--r--"));
                if (Files.isDirectory(path)) {
                    Files.setLastModifiedTime(path, FileTime.from(built));
                }
            }
        }
        Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("r-xr-xr-x"));
    }

    @Test
    void runsForUserWhoMayNotWriteToTheTree() throws Exception {
        Ended ended = runAsOrdinaryUser("topic", "list");

        assertThat(ended.output()).startsWith("java ").contains("Main topic list");
        assertThat(ended.exitCode()).isZero();
    }

    @Test
    void ignoresTheJarOfAnEarlierVersion() throws Exception {
        letOwnerWrite();
        write(target.resolve("cli-2.jar"), "");
        touch("cli/target/cli-2.jar");
        letOthersRead();

        assertThat(runAsOrdinaryUser("version").output())
                .contains("cli-2.jar")
                .doesNotContain("cli-1.jar");
    }

    /** Java ends with an error if its options select two collectors. */
    @Test
    void selectsNoCollectorIfTheUserDoes() throws Exception {
        String run = "TAFFRAIL_JAVA_OPTS='-Xmx99m %s' bin/taffrail version";

        assertThat(runAsOwner(String.format(run, "-XX:+UseParallelGC")).output())
                .contains("UseParallelGC")
                .doesNotContain("UseSerialGC");
        assertThat(runAsOwner(String.format(run, "")).output()).contains("UseSerialGC");
    }

    @Test
    void watchesTheSourcesOfANestedModule() throws Exception {
        Path jar = tree.resolve("clients/java/target/client-1.jar");
        write(jar, "");
        write(tree.resolve("clients/java/pom.xml"), "");
        write(tree.resolve("clients/java/src/main/Client.java"), "");
        write(target.resolve("classpath"), jar.toString());
        letOthersRead();
        touch("clients/java/src/main/Client.java");

        assertThat(runAsOrdinaryUser("topic", "list").output())
                .contains("clients/java/src/main/Client.java is newer than the last build");
    }

    @Test
    void tellsUserWhoMayNotBuildWhatToDo() throws Exception {
        touch("model/src/main/Model.java");

        Ended ended = runAsOrdinaryUser("topic", "list");

        assertThat(ended.output())
                .contains("model/src/main/Model.java is newer than the last build")
                .contains("Permission denied")
                .contains("bin/taffrail version once")
                .doesNotContain("another build", "mvn ");
        assertThat(ended.exitCode()).isEqualTo(1);
    }

    @Test
    void tellsUserWhoMayNotReadTheBuildWhatToDo() throws Exception {
        Files.setPosixFilePermissions(target, PosixFilePermissions.fromString("---------"));

        Ended ended = runAsOrdinaryUser("topic", "list");

        assertThat(ended.output())
                .contains("cannot read " + target)
                .contains("chmod -R go+rX")
                .doesNotContain("another build", "mvn ");
        assertThat(ended.exitCode()).isEqualTo(1);
    }

    /** The Maven repository of root is closed to others, so the build copies the libraries. */
    @Test
    void takesLibrariesFromTheBuildAndNotFromSomebodysRepository() throws Exception {
        letOwnerWrite();
        write(
                target.resolve("classpath"),
                tree.resolve("model/target/model-1.jar") + ":/nowhere/repository/codec-2.jar");
        write(target.resolve("lib/codec-2.jar"), "");
        letOthersRead();

        Ended ended = runAsOrdinaryUser("version");

        assertThat(ended.output())
                .contains(target.resolve("lib/codec-2.jar").toString())
                .doesNotContain("/nowhere");
        assertThat(ended.exitCode()).isZero();
    }

    @Test
    void waitsForTheBuildOfAnotherUser() throws Exception {
        touch("pom.xml");
        letOwnerWrite();
        // Process 1 always runs, and an ordinary user may not signal it.
        write(target.resolve("launcher-lock/pid"), "1\n");
        letOthersRead();

        Process process = start("version");
        try {
            assertThat(process.waitFor(2, TimeUnit.SECONDS)).as("ended").isFalse();
            touch("cli/target/classpath"); // the last step of a build
            letOwnerWrite();
            Files.delete(target.resolve("launcher-lock/pid"));
            Files.delete(target.resolve("launcher-lock"));
            requireInTime(process.waitFor(30, TimeUnit.SECONDS), "it ends");
        } finally {
            process.destroyForcibly();
        }
        assertThat(output())
                .contains("waiting for another build by process 1")
                .contains("Main version");
    }

    /** In a container the launcher is process 1 each time. */
    @Test
    void takesOverTheLockThatAProcessWithItsOwnPidLeft() throws Exception {
        touch("pom.xml");
        letOwnerWrite();

        Ended ended =
                runAsOwner(
                        """
                        mkdir cli/target/launcher-lock
                        echo $$ >cli/target/launcher-lock/pid
                        exec bin/taffrail version
                        """);

        assertThat(ended.output()).contains("mvn -q", "Main version");
        assertThat(ended.exitCode()).isZero();
    }

    @Test
    void takesOverALockWhosePidAnotherProcessHasNow() throws Exception {
        touch("pom.xml");
        letOwnerWrite();
        write(
                target.resolve("launcher-lock/pid"),
                ProcessHandle.current().pid() + " Thu Jan 1 00:00:00 1970\n");

        Ended ended = runAsOwner("exec bin/taffrail version");

        assertThat(ended.output()).contains("mvn -q", "Main version");
        assertThat(ended.exitCode()).isZero();
    }

    @Test
    void waitsForABuildThatRuns() throws Exception {
        touch("pom.xml");
        letOwnerWrite();
        writeCommand(
                "tools/mvn",
                """
                echo "mvn $*"
                tries=0
                until grep -q 'waiting for another build' ../output || [ $tries = 100 ]; do
                  tries=$((tries + 1))
                  sleep 0.1
                done
                """);

        Ended ended =
                runAsOwner(
                        """
                        bin/taffrail version &
                        until [ -s cli/target/launcher-lock/pid ]; do sleep 0.1; done
                        bin/taffrail topic list
                        wait
                        """);

        assertThat(ended.output())
                .contains("waiting for another build", "Main version", "Main topic list")
                .containsOnlyOnce("mvn -q -B");
        assertThat(ended.exitCode()).isZero();
    }

    private void touch(String file) throws IOException {
        Files.setLastModifiedTime(tree.resolve(file), FileTime.from(Instant.now()));
    }

    private record Ended(int exitCode, String output) {}

    private Ended runAsOrdinaryUser(String... words) throws Exception {
        return end(start(words));
    }

    private Ended runAsOwner(String script) throws Exception {
        return end(start(List.of("bash", "-c", script)));
    }

    private Ended end(Process process) throws Exception {
        try {
            requireInTime(process.waitFor(30, TimeUnit.SECONDS), "it ends: " + output());
        } finally {
            process.destroyForcibly();
        }
        return new Ended(process.exitValue(), output());
    }

    private String output() throws IOException {
        return Files.readString(folder.resolve("output"), StandardCharsets.UTF_8);
    }

    /** Starts the launcher as an ordinary user, because file permissions do not apply to root. */
    private Process start(String... words) throws Exception {
        List<String> command = new ArrayList<>();
        if (Files.getAttribute(folder, "unix:uid").equals(0)) {
            assumeTrue(
                    Stream.of("/usr/bin/setpriv", "/bin/setpriv").anyMatch(LauncherTest::exists),
                    "root needs setpriv for this");
            command.addAll(
                    List.of("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--"));
        }
        command.add(tree.resolve("bin/taffrail").toString());
        command.addAll(List.of(words));
        return start(command);
    }

    private Process start(List<String> command) throws IOException {
        ProcessBuilder builder =
                new ProcessBuilder(command)
                        .directory(tree.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(folder.resolve("output").toFile());
        builder.environment().put("JAVA_HOME", folder.resolve("jdk").toString());
        builder.environment()
                .merge("PATH", folder.resolve("tools") + ":", (path, tools) -> tools + path);
        builder.environment().remove("HOME");
        return builder.start();
    }

    private static boolean exists(String file) {
        return Files.exists(Path.of(file));
    }
}
